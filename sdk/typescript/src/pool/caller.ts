import type { Job } from '../job.js';
import type { PoolCallOptions, PoolSubmitOptions } from '../types.js';

/** Runs the calls of a pool. It sends them to the cluster, or runs them in this process for a test. */
export interface Caller {
  /** Number of calls that keep all workers busy. */
  readonly callsMax: number;
  /** Calls `listener` when a new count of the workers has changed {@link callsMax}. Returns a function that ends this. */
  watchWorkers(listener: () => void): () => void;
  /** See `Pool.start`. The module must have the providers with these names. */
  start(providers: readonly string[], waitMs?: number): Promise<boolean>;
  /** Returns the reason why the pool cannot run calls, or undefined if it can. Takes at most `timeoutMs`, and never rejects. */
  findObstacle(timeoutMs: number): Promise<string | undefined>;
  call(name: string, args: readonly unknown[], options: PoolCallOptions): Promise<unknown>;
  /** Waits at most `graceMs` for the unsettled calls, lets the others fail, and stops the workers. */
  close(graceMs: number): Promise<void>;
}

/** Stores the jobs of a pool. */
export interface Submitter {
  submit(name: string, items: Iterable<unknown> | AsyncIterable<unknown>, options: PoolSubmitOptions): Promise<Job>;
  /** Refuses further jobs, and waits until those that are being sent are stored. */
  close(): Promise<void>;
}

/** The two ways to use the workers of a pool. */
export interface OpenPool {
  readonly caller: Caller;
  readonly submitter: Submitter;
}
