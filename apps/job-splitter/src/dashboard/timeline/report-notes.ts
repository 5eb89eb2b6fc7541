import {
  type Report,
  type ReportNote,
  type RunningItem,
  formatRunningItem,
  timelineLimits,
  phaseIndex,
} from '@das/contracts';
import { formatDuration } from '@das/kernel';
import type { StoredTimeline } from '@das/store-core';

/** A timeline, with the oldest running item of its job. */
export type ReportTimeline = StoredTimeline & { readonly oldest?: RunningItem | undefined };

type Facts = Omit<Report, 'notes'>;

/** Items are slow if they take at least this many times as long as the median. */
const slowFactor = 1.8;
/** The report mentions a cause only if it costs at least this share of the wall time. */
const costShare = 0.05;
/** The report mentions a running item only after this time (ms). Otherwise each new job would begin with such a note. */
const runningMsMin = 10_000;
/** A node counts as slow if its speed is at most this fraction of the speed of the other nodes. */
const slowNodePace = 0.7;
/** The report mentions the start of workers only if it took at least this share of the slot time (slots × wall time). */
const startShare = 0.1;

/** A shorter job gets no advice on speed (ms). Its times are mostly chance, and there is little to gain. */
const adviceWallMsMin = 5_000;
/** Fewer parts do not show whether a node is slow, or its items. */
const slowNodePartsMin = 3;

/** More losses of nodes share one note, so that they leave room for the other notes. */
const lossNotesMax = 4;

/** Returns sentences about what slowed a job down, and what would help. */
export function findNotes(timeline: ReportTimeline, report: Facts): ReportNote[] {
  const notes = [
    ...describeRunningItem(timeline, report),
    ...describeLostNodes(timeline),
    ...describeSpeculativeAttempts(timeline),
    ...(report.wallMs < adviceWallMsMin ? [] : findAdvice(timeline, report)),
  ];
  return notes.slice(0, timelineLimits.notesMax);
}

const findAdvice = (timeline: StoredTimeline, report: Facts): ReportNote[] => [
  ...describeSlowItems(timeline, report),
  ...describeSlowNodes(timeline, report),
  ...describeTail(timeline, report),
  ...describeStarts(report),
];

function describeRunningItem({ oldest, itemMs, now }: ReportTimeline, { wallMs }: Facts): ReportNote[] {
  // The step `main` is the whole job, so its duration is the wall time.
  if (oldest === undefined || oldest.step === 'main') return [];
  const { node, ms, item } = oldest;
  const medianMs = item === undefined ? 0 : itemMs;
  if (ms < Math.max(runningMsMin, costShare * wallMs, slowFactor * medianMs)) return [];
  const median = medianMs === 0 ? '' : `; a typical item takes at most ${formatDuration(Math.max(100, medianMs))}`;
  const text = `${node} has been running ${formatRunningItem(oldest)} for ${formatDuration(ms)}${median}.`;
  return [{ text, from: now - ms }];
}

function describeLostNodes({ away, spans, slots, counts, startedAt, now }: StoredTimeline): ReportNote[] {
  if (away.length > lossNotesMax) {
    const names = [...new Set(away.map(({ node }) => node))];
    const who = names.length === 1 ? `${names[0]} was` : `${names.length} nodes were`;
    const times = away.length > names.length ? `, ${away.length} times in total` : '';
    const text = `${who} unavailable${times}. Attempts that ran again: ${counts.lost}. No result was lost.`;
    return [{ text, from: Math.min(...away.map(({ from }) => from)) }];
  }
  return away.map(({ node, from, to }) => {
    // A node can be lost several times. This note describes one loss, so count only the attempts that ended during this loss.
    const isLost = (i: number): boolean => {
      const end = startedAt + (spans.start[i] ?? 0) + (spans.ms[i] ?? 0);
      return spans.out[i] === 'lost' && slots[spans.lane[i] ?? 0]?.[0] === node && end >= from && end <= (to ?? now);
    };
    const parts = [...spans.out.keys()].filter(isLost).length;
    const duration = to === undefined ? '' : ` for ${formatDuration(to - from)}`;
    const work = parts === 0 ? '' : parts === 1 ? '; its part ran again' : `; its ${parts} parts ran again`;
    return { text: `${node} was unavailable${duration}${work}. No result was lost.`, from, ...(to && { to }) };
  });
}

/** Counts the parts in which a committed attempt and a discarded one ran at the same time. */
function describeSpeculativeAttempts({ spans }: StoredTimeline): ReportNote[] {
  const maps = [...spans.out.keys()]
    .filter((i) => spans.kind[i] === 'map')
    .map((i) => ({ item: spans.item[i], out: spans.out[i], from: spans.start[i] ?? 0, ms: spans.ms[i] ?? 0 }));
  const winners = new Map(maps.filter(({ out }) => out === 'done').map((span) => [span.item, span]));
  const pairs = maps.flatMap(({ item, out, from, ms }) => {
    const winner = out === 'spare' ? winners.get(item) : undefined;
    return winner !== undefined && winner.from < from + ms && from < winner.from + winner.ms
      ? [{ item, hasWon: winner.from > from }]
      : [];
  });
  // An item gets another speculative attempt if the previous one had to give up its slot.
  const countItems = (some: typeof pairs): number => new Set(some.map(({ item }) => item)).size;
  const slow = countItems(pairs);
  if (slow === 0) return [];
  const won = countItems(pairs.filter(({ hasWon }) => hasWon));
  const items = slow === 1 ? '1 slow item' : `${slow} slow items`;
  const advice = won === 0 ? ' --set speculative-attempts=off saves this work.' : '';
  return [{ text: `${items} got a speculative attempt. Speculative attempts that ended first: ${won}.${advice}` }];
}

/** A range of items, and the duration of their user code. */
interface Items {
  readonly from: number;
  readonly items: number;
  readonly ms: number;
}

/** Returns the committed parts of `map` in the order of their items. */
function listParts({ spans, slots }: StoredTimeline): (Items & { readonly node: string | undefined })[] {
  return [...spans.out.keys()]
    .filter((i) => spans.kind[i] === 'map' && (spans.phases[i]?.length ?? 0) > 0 && (spans.items[i] ?? 0) > 0)
    .map((i) => ({
      from: spans.item[i] ?? 0,
      items: spans.items[i] ?? 0,
      ms: spans.phases[i]?.[phaseIndex.userCode] ?? 0,
      node: slots[spans.lane[i] ?? 0]?.[0],
    }))
    .sort((a, b) => a.from - b.from);
}

/** Among the ranges of neighboring parts whose items all took much longer than the median, finds the one that cost the most time. */
function describeSlowItems(timeline: StoredTimeline, { slots, wallMs }: Facts): ReportNote[] {
  const { itemMs } = timeline;
  const toExtraMs = ({ items, ms }: Items): number => ms - items * itemMs;
  const none: Items = { from: 0, items: 0, ms: 0 };
  let best = none;
  let range = none;
  for (const { from, items, ms } of listParts(timeline)) {
    const isSlow = itemMs > 0 && ms / items >= slowFactor * itemMs;
    range = isSlow ? { from: range === none ? from : range.from, items: range.items + items, ms: range.ms + ms } : none;
    if (toExtraMs(range) > toExtraMs(best)) best = range;
  }
  // The items of a range share the slots, so their extra time overlaps.
  if (best === none || toExtraMs(best) / Math.min(best.items, slots) < costShare * wallMs) return [];
  const factor = (best.ms / best.items / itemMs).toFixed(1);
  const name =
    best.items === 1 ? `Item ${best.from + 1} takes` : `Items ${best.from + 1} to ${best.from + best.items} take`;
  const advice = best.from > 0 && slots > 1 ? ' The job ends sooner if such items are first in the input.' : '';
  return [{ text: `${name} ${factor} times as long as the median.${advice}` }];
}

function describeSlowNodes(timeline: StoredTimeline, { nodes, slotMs }: Facts): ReportNote[] {
  const parts = listParts(timeline);
  const allItems = nodes.reduce((sum, { items }) => sum + items, 0);
  const allMs = nodes.reduce((sum, { items, itemMs }) => sum + itemMs * items, 0);
  return nodes.flatMap((node) => {
    if (node.items === allItems || node.attempts < slowNodePartsMin) return [];
    const itemMs = (allMs - node.itemMs * node.items) / (allItems - node.items);
    const pace = itemMs / node.itemMs;
    if (!(pace <= slowNodePace) || (node.itemMs - itemMs) * node.items < costShare * slotMs) return [];
    // One long item also raises the average of its node. On a slow node, most parts are slow.
    const own = parts.filter((part) => part.node === node.name);
    const fast = own.filter((part) => itemMs / (part.ms / part.items) > slowNodePace);
    if (own.length > 0 && 2 * fast.length >= own.length) return [];
    const text = `${node.name} works at ${pace.toFixed(1)} times the pace of the other nodes. Check which other programs it runs, or start it with fewer slots.`;
    return [{ text }];
  });
}

function describeTail(
  { startedAt, endedAt, spans }: StoredTimeline,
  { shares, slots, slotMs, wallMs }: Facts,
): ReportNote[] {
  const ms = shares.find(({ kind }) => kind === 'tail')?.ms ?? 0;
  if (endedAt === undefined || slots < 2 || ms < costShare * slotMs) return [];
  const aloneMs = Math.min(wallMs, ms / (slots - 1));
  const text = `The last items ran alone for ${formatDuration(aloneMs)}. Put long items first, or divide them into smaller ones.`;
  const toEnd = (i: number): number => (spans.kind[i] === 'map' ? (spans.start[i] ?? 0) + (spans.ms[i] ?? 0) : 0);
  const to = startedAt + spans.kind.reduce((last, _, i) => Math.max(last, toEnd(i)), 0);
  return [{ text, from: to - aloneMs, to }];
}

function describeStarts({ shares, slotMs }: Facts): ReportNote[] {
  const ms = shares.find(({ kind }) => kind === 'start')?.ms ?? 0;
  if (slotMs === 0 || ms < startShare * slotMs) return [];
  const share = Math.round((100 * ms) / slotMs);
  return [
    {
      text: `Starting workers took ${share} % of the time. Import only what the script needs, or give the job more items.`,
    },
  ];
}
