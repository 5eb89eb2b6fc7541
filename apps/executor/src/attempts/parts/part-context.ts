import type { Assignment, JobSpec } from '@das/contracts';
import type { WorkerSetup } from '@das/environments';
import type { Interruption } from '@das/executor-core';
import type { EffectiveLimits, PooledWorker, ScriptFailure } from '@das/workers';
import type { CommandRun } from '../../commands/command-run.js';
import type { ItemOutputs } from '../../commands/item-outputs.js';
import type { WorkersService } from '../../workers/workers.service.js';
import type { EarlyFinish } from '../stopping/early-finish.js';
import type { StopReason, WorkerStopper } from '../stopping/worker-stopper.js';
import type { AttemptLocks } from './attempt-locks.js';
import type { PartInput } from './part-input.js';

/** The part that an attempt must run, with its input. */
export interface AttemptTask {
  readonly spec: JobSpec;
  readonly assignment: Assignment;
  /** Aborted when the attempt is stopped. */
  readonly signal: AbortSignal;
  readonly input: PartInput;
  /** Set if the part is a command that runs once. */
  readonly command: CommandRun | undefined;
  /** Returns whether the items that have begun so far may have had effects, so that they must not simply run again. */
  readonly mayHaveEffects: () => boolean;
}

/** The members of `WorkerRun` that the helpers of an attempt read. That class describes them. */
export interface RunState {
  readonly bounds: EffectiveLimits;
  readonly stopper: WorkerStopper;
  readonly early: EarlyFinish;
  readonly setup: WorkerSetup;
  readonly worker: PooledWorker | undefined;
  readonly hasReusedWorker: boolean;
  readonly log: { readonly outputs: ItemOutputs } | undefined;
  noteFailure(failure: ScriptFailure): void;
}

/** All from which the commit of a part is built. After a division, the kept items get a copy with their own assignment and locks. */
export interface PartContext extends AttemptTask {
  readonly run: RunState;
  /** After a restart of the service, the same attempt can run again, and the store must not mix the output of the two runs. */
  readonly runId: string;
  /** The time at which the assignment has arrived (ms since 1970). */
  readonly assignedAt: number;
  readonly workers: Pick<WorkersService, 'node' | 'slots' | 'sandbox'>;
  readonly locks: AttemptLocks;
  /** True if the part contains the kept items of a divided part. The worker still knows the range of the divided part. */
  readonly isKept?: boolean;
}

/** What the executor knows about the end of a run. */
export interface RunDetails {
  readonly busyMs: number;
  /** The item that has ended the worker, if it has ended. */
  readonly suspect: Interruption['suspect'];
  /** The end of the items that may have begun. */
  readonly begunUpTo: number;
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
