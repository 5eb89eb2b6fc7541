import type { Assignment, JobSpec } from '@das/contracts';
import type { Commit } from '@das/execution';
import type { ProcessLimits } from '@das/sandbox';
import type { LanguageBinding, Pages, PooledWorker, ScriptJob } from '@das/workers';
import type { SecretMask } from '../variables/secret-mask.js';

/** The steps that only a part on a copy has. */
export interface PartCopy {
  /** Set after a refusal, or if the file service is away. The worker was killed then, so other errors are only consequences. */
  readonly failure: Error | undefined;
  /** Whether the worker waits for a file. Timeouts do not count this time. */
  readonly isWaiting: boolean;
  readonly fetchedBytes: number;
  /** Must be called before the worker gets the part. */
  begin(worker: PooledWorker): Promise<void>;
  /** Learns which files the items name. */
  watchItems(pages: Pages): Pages;
  /** Returns the files of the part to the submitter. @throws if the commit must not be sent. */
  complete(commit: Commit, worker: PooledWorker): Promise<void>;
}

/** All that differs between a sandbox, a job in place and a copy on one node. */
export interface JobEnvironment {
  /** Selects the pool, and with it the launcher. */
  readonly binding: Omit<LanguageBinding, 'job' | 'generation' | 'language'>;
  /** The worker applies these fields when it loads the code. */
  readonly script: Pick<ScriptJob, 'env' | 'umask' | 'workspace'>;
  /** Limits that replace those which the worker has inherited. */
  readonly processLimits?: ProcessLimits | undefined;
  /** Hides the values of `--env` in logs and failures. */
  readonly mask: SecretMask;
  readonly copy?: PartCopy;
}

/** One way to run jobs. */
export interface Environments {
  /** @throws NodeIncompatibleError if this node cannot run the job. Nothing was started then. `signal` ends the attempt. */
  open(spec: JobSpec, assignment: Assignment, signal: AbortSignal): Promise<JobEnvironment>;
}
