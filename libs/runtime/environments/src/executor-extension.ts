import type { FolderRequest, JobSpec, Language, RequestOf, inspectScript } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { JobFolders, NodeLimits } from '@das/sandbox';
import type { OwnInterpreter } from '@das/workers';
import type { AttemptView, Environment } from './environment.js';

/**
 * Runs the jobs that have their own environment instead of a sandbox. The class is the token that a global Nest module provides. An
 * executor without such a module runs only sandboxed jobs.
 */
export abstract class ExecutorExtension {
  /** Called when an attempt of such a job arrives. Must open nothing. */
  abstract createEnvironment(attempt: AttemptView): Environment;

  /** Returns how to parse a script without a sandbox. Returns undefined if a sandbox must parse it. @throws NodeIncompatibleError. */
  abstract findParser(request: ParserRequest, language: Language): Promise<OwnParser | undefined>;

  /** Returns whether the bundle of a job may stay in the cache of this node after the job has ended. */
  abstract mayKeepCode(spec: JobSpec): boolean;

  /** Returns whether only the leader may start a part of the job here, because it decides what runs remotely. */
  abstract needsLeader(job: JobId): boolean;

  /** Called regularly for a job that has no attempt and no worker here. Returns whether the node still has data of it. */
  abstract keepIdle(job: JobId): boolean;

  /** Called when any job has ended that had an attempt here. */
  abstract endJob(job: JobId): void;

  /** The first step of a shutdown: closes the connections to submitters. The workers stop at the same time. */
  abstract disconnect(): Promise<void>;

  /** The last step of a shutdown, when all workers have exited. Like the first one, it also runs after a failed start. */
  abstract close(): Promise<void>;
}

export type ParserRequest = Pick<RequestOf<typeof inspectScript>, 'environment' | 'submittedFrom'>;

export interface OwnParser {
  /** If it is omitted, the worker of a command parses the script. */
  readonly interpreter?: OwnInterpreter;
  readonly codeFolder?: string | undefined;
}

/** The services that the executor offers to its extension. The class is the token. Constructors must not read its members, because they need the start. */
export abstract class ExecutorHost {
  /** The limits of this node. No job can exceed them. */
  abstract readonly limits: NodeLimits;
  /** The path of the node's Python. */
  abstract readonly python: string;
  /** The folders with the unpacked code, and with the private folders of workers. */
  abstract readonly folders: { readonly code: string; readonly scratch: string };
  abstract readonly hasSandbox: boolean;
  /** Whether a supervisor on another machine runs this node over SSH. */
  abstract readonly isSshHost: boolean;
  /** Identifies the cluster by its key. Undefined if the node has no secret of its cluster. */
  abstract readonly clusterId: string | undefined;

  /** Opens the folders of `--read` and `--write`. @throws NodeIncompatibleError if the node does not permit them. */
  abstract grantFolders(job: JobId, request: FolderRequest): Promise<JobFolders>;

  /** Adds a note to a job, once for each topic. A note with a `standingTopic` is true of every job here, so a person sees it once. */
  abstract note(job: JobId, topic: string, message: string, standingTopic?: string): Promise<void> | undefined;

  /** Adds a note that names items which run again. Resolves only when it is stored. @throws the fault of the event log. */
  abstract noteRepeat(job: JobId, topic: string, message: string): Promise<void>;
}
