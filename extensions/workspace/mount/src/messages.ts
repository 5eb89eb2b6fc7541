import type { FallbackReason } from '@das/contracts';
import type { FileEntry } from '@das/contracts/file-protocol';
import type { Command } from '@das/sandbox';

/* The messages between the executor and the processes of python/mount.py. No item can reach their sockets, so they are not validated. */

/** A file or folder of the node that the worker sees at `target`. */
export interface BindMount {
  /** An empty text stands for an empty folder. */
  readonly source: string;
  readonly target: string;
  readonly isWritable: boolean;
  /** The start fails if `source` contains a link. */
  readonly isExact?: boolean;
}

/** The first message to the daemon. `isPreloaded`: the template has loaded the code of the worker. */
export type Start = Omit<MountPlan, 'preload'> & { readonly isPreloaded: boolean };

/** All that the processes of a mount need for their start. */
export interface MountPlan {
  /** A folder that the daemon creates for the written files. The worker does not see it. */
  readonly store: string;
  readonly argv: readonly string[];
  readonly preload?: Command['preload'];
  /** The mount has no worker, and serves software to other mounts. */
  readonly isSoftware?: true;
  /** The software mount whose folders the worker sees. `pid` identifies its init. */
  readonly software?: { readonly pid: number; readonly store: string; readonly folders: readonly string[] } | undefined;
  readonly env: Readonly<Record<string, string>>;
  readonly folder: string;
  readonly umask: number;
  /** No removal returns, so the mount logs the rename of an existing file as a new file (ADR 30). */
  readonly keepsInputs?: true | undefined;
  /** The IDs that the worker sees. */
  readonly uid: number;
  readonly gid: number;
  /** The IDs that the worker has on the node. @default the IDs of the executor */
  readonly account: { readonly uid: number; readonly gid: number } | undefined;
  /** The files that the mount makes up, by their paths. */
  readonly texts: Readonly<Record<string, string>>;
  /** A mount follows those above it. */
  readonly mounts: readonly BindMount[];
  /** The kernel may keep the names of the work until the next part begins. */
  readonly keepsNames: boolean;
  readonly extentBytes: number;
  readonly extentPrefixes?: readonly string[] | undefined;
  readonly clockOffsetMs?: number | undefined;
  readonly reserveBytes: number;
  readonly sharedMemoryBytes: number;
  /** The node's limit for the processes of a worker. */
  readonly processes: number;
  /** The submitter's hard limit of open files. */
  readonly openFiles?: number | undefined;
}

/** All that the workers have done in a software mount. The checks at the end of a part must assume that this part has done it. */
export interface SoftwareUse {
  /** The sizes of the read files whose modes show only the rights of the submitter, and whether one of them is no software. */
  readonly maskedSizes: readonly number[];
  readonly hasMaskedData: boolean;
  /** The changed paths of caches, with their sizes. */
  readonly cached: Readonly<Record<string, number>>;
  readonly hasChanges: boolean;
}

/** The init answers the last three, and the daemon the others. */
export type Request =
  | { readonly ask: 'ping' }
  | { readonly ask: 'beginPart'; readonly clockOffsetMs: number | undefined }
  | { readonly ask: 'endPart'; readonly software?: SoftwareUse | undefined }
  | { readonly ask: 'watchNetwork' }
  | { readonly ask: 'show'; readonly mount: BindMount }
  | { readonly ask: 'resize'; readonly bytes: number };

/** A request of the daemon to its source. */
export type Question =
  | { readonly ask: 'stat' | 'list' | 'attributes'; readonly path: string }
  | { readonly ask: 'fetch'; readonly path: string; readonly entry: FileEntry; readonly extent: number }
  | { readonly ask: 'fallBack'; readonly reason: FallbackReason };

/** The step at which a start has failed. `code` is the name of the system's error, or empty. */
export interface StartFailure {
  readonly step:
    | 'namespaces'
    | 'device'
    | 'mount'
    | 'proc'
    | 'folders'
    | 'connections'
    | 'worker'
    | 'folder'
    | 'program';
  readonly code: string;
  readonly message: string;
}

/** `started` is the process ID of the worker on the node. `ended` is its exit code, or the negative number of a signal. */
export type Notice =
  | (Question & { readonly id: number })
  /** The first change of a part waits for a reply. */
  | { readonly ask: 'change'; readonly id: number }
  | { readonly started: number }
  /** The refused call waits for a reply. */
  | { readonly fallback: FallbackReason }
  /** The first call to another machine waits for a reply. */
  | { readonly connects: true }
  | { readonly failed: StartFailure }
  | { readonly ended: number };

/** The reply to the request or question with this ID. It has no value after a failure. */
export interface Reply {
  readonly reply: number;
  readonly value?: unknown;
  readonly error?: string;
}
