import type { Readable, Duplex } from 'node:stream';
import type { PermittedLimits } from '@das/contracts';
import type { SharedFolders } from '../core/bwrap-args.js';
import type { WorkerGpu } from '../core/gpu-access.js';
import type { JobFolders } from '../core/job-folders.js';
import type { PythonModule } from './program-files.js';

/** The limits of every worker of a node. The limits of a job cannot be higher. */
export interface NodeLimits extends Readonly<PermittedLimits> {
  /** The limits for all workers of the node together (bytes). */
  readonly total: { readonly memoryBytes: number; readonly diskBytes: number };
}

/** How a process ended. Either `code` or `signal` is set, and the other one is null. */
export interface Exit {
  readonly code: number | null;
  readonly signal: string | null;
  /** Set if the process was killed for an invalid frame. `signal` then describes that frame. */
  readonly isProtocolViolation?: boolean;
}

/** The program to start. */
export interface Command {
  readonly file: string;
  readonly args: readonly string[];
  /** The complete environment. The program inherits no other variables. */
  readonly env: Readonly<Record<string, string>>;
  /** The working directory of a program without a sandbox. @default the private folder of the worker */
  readonly folder?: string | undefined;
  /** True if the program is the Python worker. A fork server then starts it by a fork of the loaded interpreter. */
  readonly forkable?: boolean;
  /**
   * Set if the program is the Python of the node, and the last argument is its text. A FUSE mount does not show that Python, so it loads these
   * modules and runs the text in a fork. `imports` names the standard modules that the others import late.
   */
  readonly preload?: { readonly modules: readonly PythonModule[]; readonly imports: readonly string[] } | undefined;
  /**
   * Files and folders of the host that the program needs in addition to the folders of the system. The sandbox shows them read-only at the
   * same path.
   */
  readonly mounts?: readonly string[];
}

/** The folder, user and limits of a worker. */
export interface LaunchContext {
  /** The worker's private folder, with mode 0700 and owned by the worker's user. The worker uses it as working directory and HOME. */
  readonly folder: string;
  /** The worker's user. No two workers of a machine have the same user. Undefined if the worker runs as the executor's own user. */
  readonly account: { readonly uid: number; readonly gid: number } | undefined;
  /** A text that identifies all processes that the worker starts. They inherit it in an environment variable. */
  readonly mark: string;
  /** The limits of the node. The limits of a job cannot be higher. */
  readonly limits: NodeLimits;
  /** The GPUs that the worker may use. @default none */
  readonly gpus?: readonly WorkerGpu[] | undefined;
  /** The worker may use the network. @default false */
  readonly network?: boolean;
  /** The folders of the worker's job. */
  readonly folders?: JobFolders | undefined;
  /** Replaces the folders that the operator shares with all scripts. */
  readonly shared?: SharedFolders | undefined;
}

/** A worker gets this access only if it is started for one job. */
export type JobAccess = Pick<LaunchContext, 'folders' | 'gpus' | 'shared'>;

/**
 * The content of a mounted folder. `code`, `packages`: the files of a job and its packages, in the code cache. `files`: the input files of
 * its current parts. `output`: files that the script writes; the folder must be directly in the worker's private folder.
 */
export type MountTarget = 'code' | 'packages' | 'files' | 'output';

/** A started process with its own process group. */
export interface LaunchedProcess {
  readonly pid: number;
  /** The process was forked from an interpreter that has already loaded the worker's code. */
  readonly preloaded?: boolean;
  /** Facts about the sandbox that the worker needs. The executor sends them in the first frame on {@link channel}. */
  readonly start?: Readonly<Record<string, unknown>>;
  /** The connection between the executor and the worker. The worker uses it as file descriptor 3. */
  readonly channel: Duplex;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Resolves when this process has exited, even if its child processes still use the pipes. */
  readonly exited: Promise<Exit>;
  /** Sends a signal to the whole process group. Does nothing if the group no longer exists. */
  signal(signal: 'SIGTERM' | 'SIGKILL'): void;
  /**
   * Shows a folder to the worker. The folder is read-only, unless `as` is `output`. The worker can have one folder of each kind. Resolves
   * with the path of the folder in the sandbox. Must not be called while a script runs.
   * @throws NotStartedError. After an error, the worker sees the same folders as before.
   */
  bind(folder: string, as: MountTarget): Promise<string>;
  /**
   * Fills each empty folder of the bound `code` with the folder at the same path in `layer`, which is in the code cache. Undefined if the
   * process has no sandbox that can do this. Must not be called while a script runs.
   * @throws NotStartedError. The worker must then not be used.
   */
  readonly addLayer?: ((layer: string) => Promise<void>) | undefined;
  /**
   * Sets the size of /dev/shm (bytes) if the worker has its own. Otherwise does nothing.
   * @throws NotStartedError if the limit could not be set.
   */
  resize(sharedMemoryBytes: number): Promise<void>;
}

/**
 * Starts processes, directly or in a sandbox. In a sandbox, the worker's folder may have another path, which the variable HOME contains.
 * stdin is empty, stdout and stderr are pipes or sockets, and descriptor 3 is the channel.
 * @throws Error if the process cannot be started. After an error, no process is left.
 */
export interface Launcher {
  /** The processes stay in the user namespace of the node. @default false */
  readonly sharesUserNamespace?: boolean | undefined;
  launch(command: Command, context: LaunchContext): Promise<LaunchedProcess>;
}
