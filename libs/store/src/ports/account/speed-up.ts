import { type JobRecord, getOpenInput } from '@das/contracts';
import type { NodeWork } from '../job-nodes.js';

/** If items take more than this multiple of the time on one side, the submitter's items are no sample of the others. */
const itemTimeRatioMax = 3;

export const sumOf = <T>(list: readonly T[], toNumber: (one: T) => number): number =>
  list.reduce((sum, one) => sum + toNumber(one), 0);

const addUp = (nodes: readonly NodeWork[]) => ({
  items: sumOf(nodes, ({ items }) => items),
  busyMs: sumOf(nodes, ({ busyMs }) => busyMs),
  firstAt: Math.min(...nodes.map(({ firstAt }) => firstAt)),
  lastAt: Math.max(...nodes.map(({ lastAt }) => lastAt)),
});

/** Returns whether the job consists only of items, and only the slots have limited its speed. */
function isLimitedBySlots({ spec }: JobRecord): boolean {
  const { functions, options } = spec;
  const hasSteps = functions.split || functions.reduce || functions.gather;
  const hasLimit = typeof options.concurrency === 'number' || options.rate !== undefined;
  return !hasSteps && !hasLimit && getOpenInput(spec) === undefined;
}

/**
 * Returns how many times as long the job would have taken if the submitter's machine had continued at its measured speed. Returns undefined
 * unless all items have succeeded, and the times permit an estimate.
 */
export function estimateSpeedUp(
  job: JobRecord,
  ownNodes: readonly NodeWork[],
  otherNodes: readonly NodeWork[],
): number | undefined {
  const [own, others, all] = [addUp(ownNodes), addUp(otherNodes), addUp([...ownNodes, ...otherNodes])];
  const { createdAt, finishedAt, items, kept = 0 } = job;
  if (finishedAt === undefined || all.items + kept !== items || !isLimitedBySlots(job)) return undefined;
  const ratio = own.busyMs / own.items / (others.busyMs / others.items);
  if (!(ratio <= itemTimeRatioMax && ratio >= 1 / itemTimeRatioMax)) return undefined;
  const ownMs = own.lastAt - own.firstAt;
  const slots = Math.max(1, Math.round(own.busyMs / ownMs));
  // After a single round, the machine has possibly had free slots. A copy starts only if it has none.
  if (own.items <= slots && otherNodes.some(({ fetchedBytes }) => fetchedBytes === undefined)) return undefined;
  const aloneMs = (ownMs * Math.ceil(all.items / slots)) / Math.ceil(own.items / slots);
  const savedMs = aloneMs - (all.lastAt - own.firstAt);
  return Math.round(100 * (1 + savedMs / Math.max(1, finishedAt - createdAt))) / 100;
}
