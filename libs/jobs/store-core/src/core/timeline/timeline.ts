import {
  type AttemptOutcome,
  type ReplyOf,
  type Spans,
  findDowntimePeriods,
  type readTimeline,
  phaseIndex,
} from '@das/contracts';
import { type NodeId } from '@das/kernel';
import { type SlotAttempt, placeAttempts } from './slot-attempts.js';
import { findTail, measureSlot } from './slot-use.js';

export type StoredTimeline = ReplyOf<typeof readTimeline>;
type Slot = StoredTimeline['slots'][number];

/** The times of a job by the clock of the store (ms). */
export interface JobTimes {
  readonly now: number;
  readonly startedAt: number;
  readonly endedAt?: number | undefined;
}

export const toSlotKey = ({ node, slot }: Pick<SlotAttempt, 'node' | 'slot'>): string => `${node} ${slot}`;

/** Returns the slots of the attempts, in order of node and number. */
export function listSlots(attempts: Iterable<Pick<SlotAttempt, 'node' | 'slot'>>): Slot[] {
  const slots = new Map<string, Slot>();
  for (const { node, slot } of attempts) slots.set(toSlotKey({ node, slot }), [node, slot]);
  const names = new Intl.Collator('en', { numeric: true });
  return [...slots.values()].sort(([one, a], [other, b]) => names.compare(one, other) || a - b);
}

/**
 * Creates a timeline without bins. Its field `spans` lists the attempts between `from` and `to`. All other fields cover all attempts of the
 * job.
 */
export function createTimeline(
  times: JobTimes,
  ended: readonly SlotAttempt[],
  { from = -Infinity, to = Infinity }: { readonly from?: number | undefined; readonly to?: number | undefined } = {},
): StoredTimeline {
  const attempts = placeAttempts(ended);
  const slots = listSlots(attempts);
  const bySlot = Map.groupBy(attempts, toSlotKey);
  const tail = findTail(attempts);
  const use = slots.map(([node, slot]) => {
    return measureSlot(bySlot.get(toSlotKey({ node, slot })) ?? [], times.startedAt, times.endedAt ?? times.now, tail);
  });
  const shown = attempts.filter((attempt) => attempt.to >= from && attempt.from <= to);
  return {
    ...times,
    slots,
    away: listDowntimePeriods(attempts, (node, after) => findNextStart(attempts, node, after)),
    spans: toSpans(shown, slots, times.startedAt),
    itemMs: findMedian(attempts.filter(hasPace).map((attempt) => toItemMs(attempt))),
    counts: countOutcomes(attempts),
    use: use.filter((one) => one !== undefined),
  };
}

const hasPace = ({ kind, items, phases }: SlotAttempt): boolean => kind === 'map' && items > 0 && phases.length > 0;
const toItemMs = ({ phases, items }: SlotAttempt): number => (phases[phaseIndex.userCode] ?? 0) / items;

function findMedian(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1] ?? 0;
}

export function countOutcomes(attempts: readonly SlotAttempt[]): Record<AttemptOutcome, number> {
  const counts = { done: 0, step: 0, again: 0, failed: 0, lost: 0, spare: 0, running: 0 };
  for (const { out } of attempts) counts[out] += 1;
  return counts;
}

function findNextStart(attempts: readonly SlotAttempt[], node: NodeId, after: number): number | undefined {
  let next: number | undefined;
  for (const attempt of attempts)
    if (attempt.node === node && attempt.from > after && attempt.from < (next ?? Infinity)) next = attempt.from;
  return next;
}

/** Returns the periods in which nodes were unavailable. `findNextStart` returns the start of the first attempt on a node after a time. */
export const listDowntimePeriods = (
  attempts: readonly SlotAttempt[],
  findNextStart: Parameters<typeof findDowntimePeriods>[1],
): StoredTimeline['away'] =>
  findDowntimePeriods(
    attempts.flatMap(({ node, to, out }) => (out === 'lost' ? [{ node, at: to }] : [])),
    findNextStart,
  );

/** Converts attempts to the columns of a timeline, ordered by the start of the attempts. */
export function toSpans(attempts: readonly SlotAttempt[], slots: readonly Slot[], startedAt: number): Spans {
  const lanes = new Map(slots.map(([node, slot], lane) => [toSlotKey({ node, slot }), lane]));
  const sorted = [...attempts].sort((a, b) => a.from - b.from);
  return {
    lane: sorted.map((attempt) => lanes.get(toSlotKey(attempt)) ?? 0),
    start: sorted.map(({ from }) => from - startedAt),
    ms: sorted.map(({ from, to }) => to - from),
    item: sorted.map(({ item }) => item),
    items: sorted.map(({ items }) => items),
    out: sorted.map(({ out }) => out),
    kind: sorted.map(({ kind }) => kind),
    attempt: sorted.map(({ attempt }) => attempt),
    phases: sorted.map(({ phases }) => [...phases]),
  };
}
