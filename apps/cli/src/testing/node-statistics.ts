import type { NodeStatistics } from '@das/contracts';
import { parseNodeId } from '@das/kernel';

/** Returns node statistics with the items of each machine. `node-1` is the submitter's. */
export function createNodeStatistics(shares: Record<string, number>, more: object = {}): NodeStatistics {
  const machines = Object.entries(shares).map(([name, items]) => ({
    name: parseNodeId(name),
    items,
    ...(name === 'node-1' && { isSubmitter: true }),
  }));
  return { machines, causes: [], ...more };
}

/** Returns the shares of the hosts from `m1` on. */
export const createHosts = (count: number, toItems: (number: number) => number): Record<string, number> =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`m${at + 1}`, toItems(at + 1)]));
