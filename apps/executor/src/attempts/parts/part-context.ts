import type { Failure, SandboxMode } from '@das/contracts';
import type { WorkerSetup } from '@das/environments';
import type { NodeId } from '@das/kernel';
import type { StoreClient } from '@das/store-client';
import type { EffectiveLimits, PooledWorker } from '@das/workers';
import type { CommandRun } from '../../commands/command-run.js';
import type { ItemOutputs } from '../../commands/item-outputs.js';
import type { ScriptObjects } from '../../files/script-objects.js';
import type { OutputBudget } from '../../output/output.js';
import type { StartPermits } from './start-times.js';
import type { AttemptLocks } from './attempt-locks.js';
import type { EarlyFinish } from '../stopping/early-finish.js';
import type { StopReason, WorkerStopper } from '../stopping/worker-stopper.js';
import type { PartInput } from './part-input.js';

/** What the helpers of an attempt see of its `WorkerRun`, which describes the members. */
export interface RunState {
  readonly bounds: EffectiveLimits;
  readonly stopper: WorkerStopper;
  readonly early: EarlyFinish;
  readonly setup: WorkerSetup;
  readonly worker: PooledWorker | undefined;
  readonly log: { readonly outputs: ItemOutputs } | undefined;
}

/** The dependencies of the output and the commit of a part. */
export interface PartContext {
  readonly node: NodeId;
  /**
   * ID of this run. After a restart of the service, the same attempt can run again, and the store must not mix the output of the two runs.
   */
  readonly run: string;
  /** The sandbox mode of the worker. Undefined for a workspace job. */
  readonly sandbox: SandboxMode | undefined;
  readonly store: StoreClient;
  readonly outputBudget: OutputBudget;
  readonly locks: AttemptLocks;
  readonly objects: ScriptObjects;
  readonly starts: Pick<StartPermits, 'wait'>;
  readonly bounds: EffectiveLimits;
  /** True if the worker can be killed because other workers use the memory of the node. */
  readonly competesForMemory: boolean;
  readonly hasAllSlots: boolean;
  /** True if the part contains the kept items of a divided part. The worker still knows the range of the divided part. */
  readonly isKept?: boolean;
  readonly stopper: Pick<WorkerStopper, 'abortedItems' | 'readLimitHits' | 'stop'>;
  /** Returns how many bytes the node has fetched for the attempt. Returns undefined unless the attempt runs remotely. */
  readonly readFetchedBytes: () => number | undefined;
  readonly items: Pick<PartInput, 'files'>;
  /** Returns the beginning of an item of a command. */
  readonly findItemText?: (item: number) => string | undefined;
  readonly signal: AbortSignal;
  /** Set if the part is a command that runs once. */
  readonly command: CommandRun | undefined;
  /** Returns the output of the items of a command. Must not be called before the attempt has its worker. */
  readonly getOutputs: () => ItemOutputs;
  /** Hides the values of the job's variables. */
  readonly hideSecrets: <F extends Failure>(failure: F) => F;
}

/** What the executor knows about the end of a run. */
export interface RunDetails {
  readonly busyMs: number;
  /** The item that the worker processed last. */
  readonly item: number | undefined;
  /** Set if the worker runs several items at once: the end of the items that it has started. */
  readonly startedUpTo: number | undefined;
  /** Set if the executor stopped the worker. */
  readonly reason: StopReason | undefined;
  /** True if the part received only some of its items, because the files of the items are too large. */
  readonly isCut: boolean;
  /** True if the worker was told to finish early. */
  readonly finishesEarly: boolean;
  /** True if the worker has died in the shutdown of its node, which is no crash. */
  readonly diedInShutdown: boolean;
  /** True if the kernel killed a process of the worker because the worker had reached its memory limit. */
  readonly memory: boolean;
}
