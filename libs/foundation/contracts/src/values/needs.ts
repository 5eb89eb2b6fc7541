import type { ResourceLimits } from './resources.js';

/** The options of a job that determine how much of a node each of its attempts occupies. */
export interface Needs {
  readonly cpus?: number | undefined;
  readonly gpus?: number | undefined;
  readonly limits?: ResourceLimits | undefined;
}

/** The resources that a node offers to all of its attempts together. */
export interface Capacity {
  readonly slots: number;
  readonly gpus?: number | undefined;
  /** Undefined if the node has not reported it. */
  readonly workerMemoryBytes?: number | undefined;
}

/** Returns whether an attempt with these needs fits into any free slot of any node. */
export const fitsAnySlot = ({ cpus = 1, gpus = 0, limits }: Needs): boolean =>
  cpus === 1 && gpus === 0 && limits?.memoryBytes === undefined;

/** Returns whether the node is large enough for one attempt. A node without slots, which has not reported its size, counts as one slot. */
export const isLargeEnough = ({ cpus = 1, gpus = 0, limits }: Needs, node: Capacity): boolean =>
  cpus <= Math.max(1, node.slots) &&
  gpus <= (node.gpus ?? 0) &&
  (limits?.memoryBytes ?? 0) <= (node.workerMemoryBytes ?? Infinity);

/** Returns the number of slots that an attempt occupies. Each slot stands for one core and an even share of the node's memory. */
export function countNeededSlots({ cpus = 1, limits }: Needs, { slots, workerMemoryBytes }: Capacity): number {
  const forMemory = Math.ceil((slots * (limits?.memoryBytes ?? 0)) / (workerMemoryBytes ?? Infinity));
  return Math.max(cpus, Math.min(forMemory, slots));
}
