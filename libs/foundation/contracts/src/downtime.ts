import type { NodeId } from '@das/kernel';
import type { Timeline } from './timeline.js';

/** Returns the start of the first attempt on a node after a time. Returns undefined if there is none. All times are ms since 1970. */
type FindNextStart = (node: NodeId, after: number) => number | undefined;

/**
 * Returns the periods in which nodes were unavailable, ordered by their start. A period starts when an attempt is lost with its node. It
 * ends at the next attempt on this node.
 * `losses`: the times at which attempts were lost. `known`: the periods that were found earlier, ordered by their start.
 */
export function findDowntimePeriods(
  losses: readonly { readonly node: NodeId; readonly at: number }[],
  findNextStart: FindNextStart,
  known: Timeline['away'] = [],
): Timeline['away'] {
  const latest = new Map<NodeId, Timeline['away'][number]>();
  const periods: Timeline['away'] = [];
  const add = (node: NodeId, from: number, to = findNextStart(node, from)): void => {
    const period = { node, from, to };
    periods.push(period);
    latest.set(node, period);
  };
  for (const { node, from, to } of known) add(node, from, to);
  for (const { node, at } of [...losses].sort((one, other) => one.at - other.at)) {
    const last = latest.get(node);
    if (last === undefined || at > (last.to ?? Infinity)) add(node, at);
  }
  return periods;
}

/** Returns the periods in which nodes were unavailable, from the periods that a timeline already contains and from its attempts. */
export function updateDowntimePeriods({
  away,
  startedAt,
  slots,
  spans,
}: Pick<Timeline, 'away' | 'startedAt' | 'slots' | 'spans'>): Timeline['away'] {
  const starts = spans.start.map((start, i) => ({ node: slots[spans.lane[i] ?? 0]?.[0], at: startedAt + start, i }));
  const losses = starts.flatMap(({ node, at, i }) =>
    spans.out[i] === 'lost' && node !== undefined ? [{ node, at: at + (spans.ms[i] ?? 0) }] : [],
  );
  const findNextStart: FindNextStart = (node, after) => {
    const next = starts.reduce(
      (min, start) => (start.node === node && start.at > after ? Math.min(min, start.at) : min),
      Infinity,
    );
    return next === Infinity ? undefined : next;
  };
  return findDowntimePeriods(losses, findNextStart, away);
}
