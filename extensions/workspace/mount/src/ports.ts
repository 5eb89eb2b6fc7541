import type { FallbackReason } from '@das/contracts';
import type { FileAttribute, FileChange, FileEntry, PathFacts } from '@das/contracts/file-protocol';
import { DasError } from '@das/kernel';
import { NotStartedError } from '@das/sandbox';
import type { StartFailure } from './messages.js';

/** The names of a folder, or the name of the error with which the submitter could not list it. */
export type Listing = { readonly names: ReadonlyMap<string, PathFacts> } | { readonly error: string };

/** An extent in the cache of the node, or the name of the error with which the submitter could not read it. */
export type Extent = { readonly file: string } | { readonly error: string };

/**
 * The files of the submitter, as one mount gets them. A method rejects after a fallback, or when the file service is unavailable. The mount then
 * gives EIO to the program, and the source has already ended the part.
 */
export interface MountSource {
  /** A mount first looks for an extent in the file `PREFIX` + `VERSION-INDEX`, for each of these prefixes. */
  readonly extentPrefixes?: readonly string[] | undefined;
  /** How far the submitter's clock is ahead of the node's clock, in the current part. @default 0 */
  readonly clockOffsetMs?: number | undefined;
  stat(path: string): Promise<PathFacts>;
  list(path: string): Promise<Listing>;
  readAttributes(path: string): Promise<readonly FileAttribute[]>;
  /** Fetches the extent with this index. The cache may delete its file later, so a mount that finds no file retries. */
  fetch(path: string, entry: FileEntry, extent: number): Promise<Extent>;
  /** Is called before the program learns that its call has failed, so the part cannot commit even if the program ignores the error. */
  fallBack(fallback: FallbackReason): void;
}

/** The source of a worker that shares a software mount. */
export interface SoftwareUser extends MountSource {
  /** The source of the part that the worker runs. Undefined between two parts. */
  readonly part: MountSource | undefined;
  /** Announces a question of the shared mount. The worker counts as waiting until it has settled. */
  waitFor(answer: Promise<unknown>): void;
}

/** A change of a part. */
export interface MountChange {
  readonly change: FileChange;
  /** A file on the node, with the start and the end of each written range. It stays valid until the next part begins. */
  readonly content?: { readonly file: string; readonly ranges: ReadonlyArray<readonly [number, number]> } | undefined;
}

/** The writes of one part. */
export interface PartWrites {
  /** The log, in the order of its replay. */
  readonly changes: readonly MountChange[];
  /** The existing files of the work that an item has locked exclusively. */
  readonly locked: readonly string[];
  readonly replaced: readonly ReplacedFile[];
}

/** A file that items have replaced as a whole, without reading it or testing its existence. */
export interface ReplacedFile {
  readonly path: string;
  /** Omitted if the name was free. */
  readonly old?: Pick<FileEntry, 'bytes' | 'modifiedNs'>;
}

/** The writes of a part that has changed nothing, or that has ended with a fallback. */
export const noWrites: PartWrites = { changes: [], locked: [], replaced: [] };

/** The root folder of one worker. */
export interface Mount {
  /** Becomes true before the worker reaches another machine. It stays true in the next part if a connection is still open. */
  readonly hasUsedNetwork: boolean;
  /** Is called before a part first reaches another machine, and before it first changes or locks a file outside the caches. */
  onFirst: ((act: 'network' | 'change') => void) | undefined;
  /** Forgets the answers about work folders, and the changes of the previous part. */
  beginPart(): Promise<void>;
  /** Calls `fallBack` first if the changes cannot be returned, for example because a file is still open for writing. */
  endPart(): Promise<PartWrites>;
}

/** The worker has exited. Its mount or transfer folder has ended with it, so the changes of its part are lost. */
export class WorkerFilesLostError extends DasError {
  readonly code = 'EXECUTION_MOUNT_ENDED';
  readonly retryable = true;
  constructor() {
    super('the worker has exited, so the files of its part are lost');
  }
}

/** A mount could not be created, or its program could not be started. No process is left. */
export class MountStartError extends NotStartedError {
  constructor(readonly failure: StartFailure) {
    const isCommand = failure.step === 'program' || failure.step === 'folder';
    super(isCommand ? failure.message : `it cannot mount your files (${failure.step}): ${failure.message}`);
  }
}
