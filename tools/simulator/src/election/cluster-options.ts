import type { StrategyName, Timings, ElectionStrategy } from '@das/election';

/** One simulated cluster. The seed decides everything that is random. */
export interface ClusterOptions {
  readonly seed: number;
  readonly nodes: readonly string[];
  /** @default bully */
  readonly strategy?: StrategyName;
  /** The voters. @default all nodes */
  readonly voters?: readonly string[];
  readonly priorities?: Readonly<Record<string, number>>;
  /** One-way delay of a message (ms). */
  readonly latencyMs?: readonly [number, number];
  readonly loss?: number;
  readonly duplicates?: number;
  /** Share of messages that take ten times as long, so that later messages overtake them. */
  readonly stragglers?: number;
  /** Maximum deviation of the clock rates from 1. */
  readonly clockRate?: number;
  /** Time after a crash at which membership reports the node as dead (ms). */
  readonly deadMs?: number;
  readonly timings?: Partial<Timings>;
  readonly mutation?: Mutation;
  /** Records a transcript of all nodes. @default true */
  readonly trace?: boolean;
}

/**
 * A change that removes one safety rule of elections. The invariant checker must detect the consequences. The change affects the strategy,
 * its timings or the simulated store.
 */
export interface Mutation {
  readonly wrapStrategy?: (real: ElectionStrategy) => ElectionStrategy;
  readonly timings?: Partial<Timings>;
  /** The store accepts every write, whatever its term. */
  readonly noFence?: boolean;
  /** Votes are confirmed but not stored. */
  readonly noPersistence?: boolean;
}
