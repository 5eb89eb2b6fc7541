import { type Spans, type SpansEvent, parsePartId, timelineLimits, updateDowntimePeriods } from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import { createEmptyUse, type StoredTimeline } from '@das/store-core';
import type { RunningAttempts } from '../../shared/heartbeats.service.js';

const listLoads = ({ loads, nodes }: RunningAttempts): NonNullable<RunningAttempts['loads']> =>
  loads ??
  nodes.map(({ node, ageMs, attempts }) => {
    return { node, attempts: attempts.length, runningMs: attempts.map(({ runningMs }) => runningMs + ageMs) };
  });

/** Adds running attempts to a timeline that has one lane per node. They are too many to list, so they are added to the bins and the sums. */
function addRunningToLanes(timeline: StoredTimeline, known: RunningAttempts): StoredTimeline {
  const running = new Map(listLoads(known).map((load) => [load.node, load]));
  const { now, startedAt, bins, widths = [], use } = timeline;
  if (bins === undefined) return timeline;
  const stored = new Set(timeline.slots.map(([node]) => node));
  const added = [...running.keys()].filter((node) => !stored.has(node));
  const slots = [...timeline.slots, ...added.map((node): [NodeId, number] => [node, 0])];
  const empty = Array<number>(bins.count ?? 0).fill(0);
  const lanes = slots.map(([node], lane) => {
    const { attempts = 0, runningMs = [] } = running.get(node) ?? {};
    const starts = runningMs.map((ms) => Math.max(startedAt, now - ms));
    const measure = (from: number, to: number): number =>
      starts.reduce(
        (sum, start) => sum + (attempts / starts.length) * Math.max(0, Math.min(now, to) - Math.max(from, start)),
        0,
      );
    const before = widths[lane] ?? 0;
    const ended = use[lane] ?? { ...createEmptyUse(), node, slot: 0 };
    const width = Math.max(before, attempts);
    const busy = (bins.busy[lane] ?? empty).map((percent, bin) => {
      const ms = measure(bins.from + bin * bins.stepMs, bins.from + (bin + 1) * bins.stepMs);
      return Math.min(100, Math.round((percent * before + (100 * ms) / bins.stepMs) / width));
    });
    return { width, busy, use: { ...ended, slots: width, code: ended.code + measure(startedAt, now) } };
  });
  return {
    ...timeline,
    slots,
    widths: lanes.map(({ width }) => width),
    bins: { ...bins, busy: lanes.map(({ busy }) => busy), pace: slots.map((_, lane) => bins.pace[lane] ?? empty) },
    use: lanes.map((lane) => lane.use),
    counts: { ...timeline.counts, running: [...running.values()].reduce((sum, { attempts }) => sum + attempts, 0) },
  };
}

/** Adds the running attempts of the latest heartbeats to a timeline from the store. */
export function addRunning(timeline: StoredTimeline, job: JobId, known: RunningAttempts): StoredTimeline {
  if (timeline.endedAt !== undefined) return timeline;
  if (timeline.widths !== undefined) return addRunningToLanes(timeline, known);
  const slots = [...timeline.slots];
  const spans = copySpans(timeline.spans);
  const ended = new Set(spans.lane.map((lane, i) => `${lane} ${spans.kind[i]} ${spans.item[i]} ${spans.attempt[i]}`));
  let running = known.omitted;
  for (const { node, attempts, ageMs } of known.nodes) {
    for (const { job: owner, part, attempt, phase, slot, runningMs } of attempts) {
      const name = parsePartId(part);
      if (owner !== job || phase !== 'running' || slot === undefined || name === undefined) continue;
      let lane = slots.findIndex(([other, number]) => other === node && number === slot);
      if (lane < 0) lane = slots.push([node, slot]) - 1;
      if (ended.has(`${lane} ${name.kind} ${name.from} ${attempt}`)) continue;
      const ms = Math.round(Math.max(0, Math.min(runningMs + ageMs, timeline.now - timeline.startedAt)));
      spans.lane.push(lane);
      spans.start.push(timeline.now - timeline.startedAt - ms);
      spans.ms.push(ms);
      spans.item.push(name.from);
      spans.items.push(name.to - name.from);
      spans.out.push('running');
      spans.kind.push(name.kind);
      spans.attempt.push(attempt);
      spans.phases.push([]);
      running += 1;
    }
  }
  const away = updateDowntimePeriods({ ...timeline, slots, spans });
  return { ...timeline, slots, spans, away, counts: { ...timeline.counts, running } };
}

const copySpans = (spans: Spans): Spans =>
  Object.fromEntries(Object.entries(spans).map(([name, column]) => [name, [...column]])) as unknown as Spans;

type AttemptsEvent = Exclude<SpansEvent, { again: true }>;

/** The attempts of a job that are running or ended after `since` (ms since 1970, database clock). */
export interface RecentAttempts {
  readonly since: number;
  readonly event: AttemptsEvent;
}

const repeatedRequest = { again: true } as const;

/**
 * Returns the `spans` event for a web page. `recent` is undefined if there are too many attempts for events. `before`: the attempts of the
 * previous call for this page. Returns undefined if the page already knows all attempts.
 */
export function findSpansEvent(recent?: RecentAttempts, before?: RecentAttempts): SpansEvent | undefined {
  if (recent === undefined) return repeatedRequest;
  if (recent === before) return undefined;
  const { event, since } = recent;
  const isGap = before === undefined || since > before.event.now;
  if (isGap || event.spans.lane.length > timelineLimits.eventAttemptsMax) return repeatedRequest;
  // Ended attempts are sent several times, because the page may have read its timeline from a cache since the first time.
  const hasEnded = event.spans.out.some((out) => out !== 'running');
  return hasEnded || listRunning(event) !== listRunning(before.event) ? event : undefined;
}

const listRunning = ({ slots, spans }: AttemptsEvent): string =>
  spans.out.flatMap((out, i) => (out === 'running' ? [slots[spans.lane[i] ?? 0], spans.item[i]] : [])).join();
