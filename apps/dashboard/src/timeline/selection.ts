import type { Spans, Timeline } from '@das/contracts';
import type { Attempts } from './attempts.js';
import type { Rows } from './rows.js';
import type { TimelineData } from './scene.js';

/** The data that the page shows about the selected attempt. */
export interface AttemptDetails {
  readonly node: string;
  readonly slot: number;
  /** If true, the lane is a complete node, so the slot is not known. */
  readonly isWide?: boolean;
  /** Start of the attempt (ms since the submission). */
  readonly start: number;
  readonly ms: number;
  readonly kind: Spans['kind'][number];
  readonly item: number;
  readonly items: number;
  readonly out: Spans['out'][number];
  readonly attempt: number;
  readonly phases: readonly number[];
}

/** Returns the details of the attempt at position `i` of {@link Attempts}. */
export function readDetails({ timeline, attempts }: TimelineData, i: number): AttemptDetails | undefined {
  const at = attempts.index[i];
  const { spans, slots } = timeline;
  const [node, slot] = slots[attempts.lane[i] ?? -1] ?? [];
  if (at === undefined || node === undefined || slot === undefined) return undefined;
  return {
    node,
    slot,
    ...(timeline.widths && { isWide: true }),
    start: spans.start[at] ?? 0,
    ms: spans.ms[at] ?? 0,
    kind: spans.kind[at] ?? 'map',
    item: spans.item[at] ?? 0,
    items: spans.items[at] ?? 0,
    out: spans.out[at] ?? 'done',
    attempt: spans.attempt[at] ?? 1,
    phases: spans.phases[at] ?? [],
  };
}

/**
 * Finds the selected attempt again after the timeline was updated. Does not compare times and numbers of items, because they can change
 * when the attempt ends. Returns the position of the attempt, or -1.
 */
export function findAgain({ timeline, attempts }: TimelineData, details: AttemptDetails): number {
  const { spans } = timeline;
  const lane = findLane(timeline, details.node, details.slot);
  return attempts.index.findLastIndex(
    (at, i) =>
      attempts.lane[i] === lane &&
      spans.item[at] === details.item &&
      spans.kind[at] === details.kind &&
      spans.attempt[at] === details.attempt,
  );
}

const findLane = ({ slots }: Timeline, node: string, slot: number): number =>
  slots.findIndex((one) => one[0] === node && one[1] === slot);

/**
 * Finds the attempt that a row shows at `time`. Also accepts an attempt that ended or begins within `tolerance` ms of this time. Prefers
 * attempts whose outcome is not `done`, because they are often too narrow to point at. Returns the position of the attempt, or -1.
 */
export function findAttempt(attempts: Attempts, lanes: readonly number[], time: number, tolerance: number): number {
  let found = -1;
  for (let i = 0; i < attempts.count; i += 1) {
    if (!lanes.includes(attempts.lane[i] ?? -1)) continue;
    if ((attempts.start[i] ?? 0) > time + tolerance || (attempts.end[i] ?? 0) < time - tolerance) continue;
    const isInside = (attempts.start[i] ?? 0) <= time && (attempts.end[i] ?? 0) >= time;
    if (attempts.out[i] !== 0) return i;
    if (found < 0 || isInside) found = i;
  }
  return found;
}

/**
 * Returns the position of the attempt that an arrow key selects. The left and right keys select the previous and the next attempt on the
 * same slot. The up and down keys select an attempt at about the same time on the nearest slot that has attempts. Returns `from` if no such
 * attempt exists.
 */
export function moveSelection(attempts: Attempts, { rowOfLane }: Rows, from: number, key: string): number {
  const lane = attempts.lane[from] ?? 0;
  const isSideways = key === 'ArrowLeft' || key === 'ArrowRight';
  const sign = key === 'ArrowLeft' || key === 'ArrowUp' ? -1 : 1;
  if (isSideways) {
    for (let i = from + sign; i >= 0 && i < attempts.count; i += sign) if (attempts.lane[i] === lane) return i;
    return from;
  }
  const middle = ((attempts.start[from] ?? 0) + (attempts.end[from] ?? 0)) / 2;
  for (let next = lane + sign; next >= 0 && next < rowOfLane.length; next += sign) {
    const found = findNearest(attempts, next, middle);
    if (found >= 0) return found;
  }
  return from;
}

/** Returns the position of the slot's attempt that is nearest to `time`. Returns -1 if the slot has no attempts. */
function findNearest(attempts: Attempts, lane: number, time: number): number {
  let found = -1;
  let distance = Infinity;
  for (let i = 0; i < attempts.count; i += 1) {
    if (attempts.lane[i] !== lane) continue;
    const away = Math.max((attempts.start[i] ?? 0) - time, time - (attempts.end[i] ?? 0), 0);
    if (away < distance) {
      found = i;
      distance = away;
    }
  }
  return found;
}
