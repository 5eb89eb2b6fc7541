import type { StrategyName } from '@das/election';
import { nodeCapacity } from '../workload.js';
import type { Mutation } from './mutation.js';

/** How a node can run the jobs of the submitter: with the same files, remotely, or not at all. */
export type NodeKind = 'local' | 'remote' | 'unable';

/** Options of one simulated run. The seed determines everything else. */
export interface SimulationOptions {
  readonly seed: number;
  readonly nodes: number;
  /** Number of slots of each node. */
  readonly slots: number;
  /**
   * Set for a large cluster. Its first `controlNodes` nodes are control nodes, and the others are workers. It runs no gossip, and checks
   * all parts of a job only now and then, because both would take hours. Its bus delivers no message twice.
   */
  readonly large?: { readonly controlNodes: number };
  /** The kind of all nodes but that of the submitter. The seed selects them if undefined. */
  readonly kind?: NodeKind;
  readonly strategy: StrategyName;
  /** Duration of the fault phase (ms of virtual time). */
  readonly faultPeriodMs: number;
  /** Number of jobs that users submit during the fault phase. */
  readonly jobs: number;
  /** Share of messages that are lost during the fault phase. */
  readonly loss: number;
  /** Mean time between two faults (ms). No faults if undefined. */
  readonly faultEveryMs: number | undefined;
  /** Keeps a log of all events. */
  readonly trace: boolean;
  /** The safety rules of the product that are disabled in this run, to test whether the simulation detects the resulting errors. */
  readonly mutation: Mutation;
}

/**
 * Possible numbers of nodes. The seed selects one of them. Most clusters are small, so that a fault often hits the leader, the contact node
 * or the only executor.
 */
const sizes = [3, 4, 3, 5, 3, 7, 3, 5] as const;

/** Every fourth seed has a higher fault rate, to find defects that need several faults at once. */
const highFaultRateEvery = 4;
const highFaultRate = { loss: 0.1, faultEveryMs: 350 };

/** Returns the options of a seed. `given` overrides the defaults. */
export function parseSimulationOptions(seed: number, given: Partial<SimulationOptions> = {}): SimulationOptions {
  return {
    seed,
    nodes: sizes[seed % sizes.length] ?? 3,
    slots: nodeCapacity.slots,
    strategy: 'bully',
    faultPeriodMs: 20_000,
    jobs: 3 + (seed % 3),
    loss: 0.03,
    faultEveryMs: 900,
    trace: false,
    mutation: {},
    ...(seed % highFaultRateEvery === 0 ? highFaultRate : {}),
    ...given,
  };
}
