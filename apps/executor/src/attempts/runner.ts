import type { Commit } from '@das/executor-core';
import { StoppedError } from '@das/store-client';
import type { PooledWorker } from '@das/workers';
import type { JobEnvironment } from '../environments/environment.js';
import type { DivisionListener } from './parts/part-recall.js';

/** The slot of a running attempt. */
export interface Slot {
  /** Returns whether the node has room for one more attempt whose files are on their way. */
  mayFree(): boolean;
  free(): void;
}

export interface RunRequest {
  readonly environment: JobEnvironment;
  readonly worker: PooledWorker;
  /** Set if the attempt may free its slot while its files return. */
  readonly slot: Slot | undefined;
  readonly signal: AbortSignal;
  /** Called when the worker begins with the import or the part. */
  readonly onBegun: () => void;
  readonly onDivided: DivisionListener;
}

/** Runs an attempt in a worker. Each feature wraps another runner, like a `BuildExecutor` of Buildbarn. ./attempt-components.ts stacks them. */
export interface Runner<Result = Commit> {
  run(request: RunRequest): Promise<Result>;
}

export function throwIfStopped(signal: AbortSignal): void {
  if (signal.aborted) throw new StoppedError();
}
