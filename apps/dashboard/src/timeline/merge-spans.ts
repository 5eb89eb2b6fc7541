import { type Spans, type SpansEvent, type Timeline, updateDowntimePeriods } from '@das/contracts';
import { toAttempts } from './attempts.js';
import type { Period } from './axis.js';
import type { TimelineData } from './scene.js';

/** An event that contains attempts. The other kind of event asks the page to request the timeline again. */
export type AttemptsEvent = Exclude<SpansEvent, { again: true }>;

/**
 * Adds the attempts of an event to a timeline. Each event contains all attempts that are running now. So the running attempts of the old
 * timeline are removed first.
 */
export function mergeSpans(timeline: Timeline, event: AttemptsEvent): Timeline {
  const slots = mergeSlots(timeline.slots, event.slots);
  const lanes = new Map(slots.map(([node, slot], lane) => [`${node} ${slot}`, lane]));
  const toLane = (from: Timeline['slots']) => from.map(([node, slot]) => lanes.get(`${node} ${slot}`) ?? 0);
  const before = filterSpans(timeline.spans, toLane(timeline.slots), (i) => timeline.spans.out[i] !== 'running');
  // The timeline may already contain some attempts of the event. They are not added again, even if the event has another slot or start
  // time: the node estimates these if an attempt ended without reporting them.
  const toName = (spans: Spans, i: number): string => `${spans.kind[i]} ${spans.item[i]} ${spans.attempt[i]}`;
  const known = new Set(before.item.map((_, i) => toName(before, i)));
  const added = filterSpans(event.spans, toLane(event.slots), (i) => !known.has(toName(event.spans, i)));
  const counts = { ...timeline.counts, running: 0 };
  for (const out of added.out) counts[out] += 1;
  const merged = {
    ...timeline,
    now: Math.max(timeline.now, event.now),
    slots,
    counts,
    spans: concatSpans(before, added),
  };
  // `spans` contains all attempts of the job. So the periods are found again, because the node can only estimate when a period ended.
  return { ...merged, away: updateDowntimePeriods({ ...merged, away: [] }) };
}

/** Returns the slots of both lists, in order of node and number. */
function mergeSlots(one: Timeline['slots'], other: Timeline['slots']): Timeline['slots'] {
  const all = new Map([...one, ...other].map((slot) => [slot.join(' '), slot]));
  if (all.size === one.length) return one;
  return [...all.values()].sort(
    ([node, slot], [otherNode, otherSlot]) =>
      node.localeCompare(otherNode, 'en', { numeric: true }) || slot - otherSlot,
  );
}

function filterSpans(spans: Spans, lanes: readonly number[], isKept: (i: number) => boolean): Spans {
  const kept = [...spans.lane.keys()].filter(isKept);
  const picked = mapColumns(spans, (column) => kept.map((i) => column[i]));
  return { ...picked, lane: picked.lane.map((lane) => lanes[lane] ?? 0) };
}

const concatSpans = (one: Spans, other: Spans): Spans => mapColumns(one, (column, name) => [...column, ...other[name]]);

/** Replaces each list of `spans`. All lists have one value for each attempt. */
const mapColumns = (spans: Spans, replace: (column: readonly unknown[], name: keyof Spans) => unknown[]): Spans =>
  Object.fromEntries(
    Object.entries(spans).map(([name, column]) => [name, replace(column, name as keyof Spans)]),
  ) as unknown as Spans;

/** Prepares a timeline for drawing. */
export function prepareTimeline(timeline: Timeline): TimelineData {
  const attempts = toAttempts(timeline);
  const now = (timeline.endedAt ?? timeline.now) - timeline.startedAt;
  const busy = [...attempts.start.keys()].map((i) => ({ from: attempts.start[i] ?? 0, to: attempts.end[i] ?? 0 }));
  const binned = findBusyBins(timeline);
  const periods = binned.length === 0 ? busy : [...busy, ...binned].sort((a, b) => a.from - b.from);
  return { timeline, attempts, now, idle: findIdle(periods, now) };
}

function findBusyBins({ bins, startedAt }: Timeline): Period[] {
  if (bins === undefined) return [];
  const start = bins.from - startedAt;
  return (bins.busy[0] ?? []).flatMap((_, bin) =>
    bins.busy.some((lane) => (lane[bin] ?? 0) > 0)
      ? [{ from: start + bin * bins.stepMs, to: start + (bin + 1) * bins.stepMs }]
      : [],
  );
}

/** Returns the periods before `now` in which no attempt ran. `busy` contains the periods with attempts, ordered by their start. */
export function findIdle(busy: readonly Period[], now: number): Period[] {
  const idle: Period[] = [];
  let end = 0;
  for (const { from, to } of busy) {
    if (from > end) idle.push({ from: end, to: from });
    end = Math.max(end, to);
  }
  return end < now ? [...idle, { from: end, to: now }] : idle;
}
