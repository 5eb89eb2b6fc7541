import type { Assignment, JobSpec, ProcessLimits, ProcessScheduling } from '@das/contracts';
import type { RecordedPart } from '@das/executor-core';
import type { LanguageBinding, Page, ScriptJob } from '@das/workers';
import type { RemotePart } from '../remote/remote-part.js';
import type { SecretMask } from '../workers/script-variables.js';

/** All that differs between sandboxed, local and remote execution on one node. */
export interface JobEnvironment {
  /** Selects the pool, and with it the launcher. */
  readonly binding: Omit<LanguageBinding, 'job' | 'generation' | 'language'>;
  /** The worker applies these fields when it loads the code. */
  readonly script: Pick<ScriptJob, 'env' | 'umask' | 'workspace'>;
  /** Replaces `script.workspace`, if that depends on the private folder of the worker. `gone` resolves when the worker has ended. */
  readonly locateWorkspace?: (
    workerFolder: string,
    gone: Promise<unknown>,
  ) => ScriptJob['workspace'] | Promise<ScriptJob['workspace']>;
  /** Limits that replace those which the worker has inherited. */
  readonly processLimits?: ProcessLimits | undefined;
  /** The priorities and processors of a submitter on this machine. */
  readonly scheduling?: ProcessScheduling;
  /** The names of the limits that are lower on this node than for the submitter. */
  readonly lowerLimits?: readonly string[];
  /** Hides the values of `--env` in logs and failures. */
  readonly mask: SecretMask;
  /** The steps that only a remote part has. */
  readonly remotePart?: RemotePart;
  /** Fences the earlier attempts of the part. Returns their results if a remote attempt has already made the changes of its items. */
  readonly recover?: (() => Promise<RecordedPart | undefined>) | undefined;
}

/** The first items of an attempt, if they are read in advance. */
export type FirstPage = Promise<Page | undefined> | undefined;

/** One way to run jobs. */
export interface Environments {
  /** @throws NodeIncompatibleError if this node cannot run the job. Nothing was started then. `signal` stops the attempt. */
  open(spec: JobSpec, assignment: Assignment, signal: AbortSignal, firstPage?: FirstPage): Promise<JobEnvironment>;
}
