import type { SchedulerEffect, SchedulerEvent, SchedulerState, onCoordinator } from '@das/scheduler';
import type { MemoryData } from '@das/store-core/testing';
import type { ExecutorEvent, ExecutorState, Step } from '@das/executor-core';
import type { planRecovery } from '@das/local-workspaces';
import type { Operations } from './operations.js';

export type SchedulerStep = (scheduler: SchedulerState, event: SchedulerEvent, now: number) => SchedulerEffect[];
export type ExecutorStep = (state: ExecutorState, event: ExecutorEvent) => Step;

export type CoordinatorStep = typeof onCoordinator;

/**
 * Disables safety rules of the product, to test whether the simulation detects this. The simulator wraps the functions that it calls, so
 * the code of the product is unchanged. An omitted property changes nothing.
 */
export interface Mutation {
  readonly wrapOperations?: (real: Operations, data: MemoryData) => Operations;
  readonly wrapScheduler?: (real: SchedulerStep) => SchedulerStep;
  readonly wrapExecutor?: (real: ExecutorStep) => ExecutorStep;
  readonly wrapCoordinator?: (real: CoordinatorStep) => CoordinatorStep;
  readonly wrapRecovery?: (real: typeof planRecovery) => typeof planRecovery;
  /** If true, a worker starts items although its journal is fenced. */
  readonly ignoresStopFile?: boolean;
  /** Replaces the highest term that an executor reads from its disk after a restart. */
  readonly replaceKeptTerm?: (kept: number) => number;
  /** If true, an attempt does not look for the record of an earlier one. */
  readonly ignoresRecords?: boolean;
  /** If true, a remote node agrees to a take-back although it has requested the replay. */
  readonly agreesAlways?: boolean;
  /** If true, a remote node confirms a take-back before its worker has exited. */
  readonly confirmsEarly?: boolean;
  /** If true, an executor does not repeat a commit whose reply was lost. */
  readonly commitOnce?: boolean;
  /** If true, a client that switches to another node loses its position in the results. */
  readonly forgetfulClient?: boolean;
}
