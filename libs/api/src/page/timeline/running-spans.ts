import { type Spans, type SpansEvent, parsePartId, timelineLimits, updateAwayPeriods } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { StoredTimeline } from '@das/store';
import type { RunningAttempts } from '../../shared/heartbeats.js';
import { addRunningToLanes } from './running-lanes.js';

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
  const away = updateAwayPeriods({ ...timeline, slots, spans });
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

const requestAgain = { again: true } as const;

/**
 * Returns the `spans` event for a web page. `recent` is undefined if there are too many attempts for events. `before`: the attempts of the
 * previous call for this page. Returns undefined if the page already knows all attempts.
 */
export function findSpansEvent(recent?: RecentAttempts, before?: RecentAttempts): SpansEvent | undefined {
  if (recent === undefined) return requestAgain;
  if (recent === before) return undefined;
  const { event, since } = recent;
  const isGap = before === undefined || since > before.event.now;
  if (isGap || event.spans.lane.length > timelineLimits.eventAttemptsMax) return requestAgain;
  // Ended attempts are sent several times, because the page may have read its timeline from a cache since the first time.
  const hasEnded = event.spans.out.some((out) => out !== 'running');
  return hasEnded || listRunning(event) !== listRunning(before.event) ? event : undefined;
}

const listRunning = ({ slots, spans }: AttemptsEvent): string =>
  spans.out.flatMap((out, i) => (out === 'running' ? [slots[spans.lane[i] ?? 0], spans.item[i]] : [])).join();
