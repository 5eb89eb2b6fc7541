import type { ProcessLimits, ProcessScheduling } from '@das/contracts';
import type { Commit } from '@das/executor-core';
import type { WritePage } from '@das/objects';
import type { LanguageBinding, Pages, PooledWorker, RunResult, ScriptJob, WorkerJournal } from '@das/workers';
import type { SecretMask } from './secret-mask.js';

/** Says how the worker of an attempt starts, and which files and variables it sees. */
export interface WorkerSetup {
  /** Selects the pool, and with it the launcher. */
  readonly binding: Omit<LanguageBinding, 'job' | 'generation' | 'language'>;
  /** The worker applies these fields when it loads the code. */
  readonly script: Pick<ScriptJob, 'env' | 'umask' | 'ownEnvironment'>;
  /** Hides the values of `--env` in logs and failures. */
  readonly mask: SecretMask;
  /** Limits that replace those which the worker has inherited. */
  readonly processLimits?: ProcessLimits | undefined;
  /** The priorities and processors of a submitter on this machine. */
  readonly scheduling?: ProcessScheduling;
  /** A sandbox has none. */
  readonly hooks?: WorkerHooks;
}

/** Says which items of a part depend on the files that their worker holds. */
export interface HeldFiles {
  /** The end of the items that have changed no file. */
  readonly intactUpTo: number;
  /** The first item that may have had effects, if any. The earlier ones may run again. */
  readonly effectsFrom: number | undefined;
}

/** Lets an environment take part in the run of a worker. The members are in the order of their calls. */
export interface WorkerHooks {
  /** Called when the attempt has its worker, before the import of the script. */
  begin?(worker: PooledWorker): Promise<void>;
  /** Replaces `script.ownEnvironment`, if that depends on the private folder of a new worker. */
  locateEnvironment?(worker: PooledWorker): ScriptJob['ownEnvironment'] | Promise<ScriptJob['ownEnvironment']>;
  /** Sees the items on their way to the worker. */
  watchItems?(pages: Pages): Pages;
  /** Called just before the worker gets the items. Returns the journal in which it records them, if there is one. */
  handOver?(worker: PooledWorker): Promise<WorkerJournal | undefined>;
  /** Called after {@link handOver}. With true, the worker starts no further item when one has ended. */
  mustEndAfterItem?(worker: PooledWorker): boolean;
  /** Sees what the items write to standard error. Secrets are masked already. */
  watchStderr?(text: string): void;
  /** Called before an item requests a lock. */
  watchLock?(): void;
  /** Stores a page of large output, if the storage is no folder of this node. */
  readonly writePage?: WritePage;
  /**
   * Returns the commit to send. The attempt keeps the worker until then. `end` is undefined if the worker has got no items.
   * @throws if no commit may be sent.
   */
  complete?(commit: Commit, worker: PooledWorker, end: RunResult | undefined): Promise<Commit>;
  /** Called after the release of the worker. The commit waits for it. @throws if no commit may be sent. */
  afterRelease?(): Promise<void>;
  /** Present if the files of the items stay with the worker until the part ends. A worker that dies or gives up an item spoils them. */
  readHeldFiles?(): HeldFiles;
  /** Returns how many bytes the node has fetched for the attempt. */
  readFetchedBytes?(): number;
}
