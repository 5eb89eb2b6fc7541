import type { AttemptOutcome, Timeline } from '@das/contracts';

/**
 * The attempts of a job, ordered by their start. Each property is a typed array, and the values at position `i` of all arrays describe the
 * same attempt.
 */
export interface Attempts {
  readonly count: number;
  /** Position of the attempt in the response of the node, which contains more details. */
  readonly index: Uint32Array;
  readonly lane: Uint32Array;
  /** Start (ms since the submission). */
  readonly start: Float64Array;
  /** End (ms since the submission). */
  readonly end: Float64Array;
  /** Items per second, or 0 if the items of the attempt do not count towards the speed of the job. */
  readonly rate: Float64Array;
  /** Outcome, as a position in {@link outcomes}. */
  readonly out: Uint8Array;
  /** Number of the attempt's color, from 0 (fast) to 3 (slow). It depends on the time per item, compared with the median of the job. */
  readonly tone: Uint8Array;
}

/** The outcomes in the order in which they are drawn: later ones cover earlier ones. */
export const outcomes = [
  'done',
  'step',
  'spare',
  'lost',
  'again',
  'running',
  'failed',
] as const satisfies readonly AttemptOutcome[];
export const toCode = (outcome: AttemptOutcome): number => outcomes.indexOf(outcome);

/**
 * The limits between the four colors for completed attempts, from fast to slow. Each limit is a multiple of the job's median time per item.
 */
const toneLimits = [0.7, 1.4, 2.2];
export const toTone = (ratio: number): number => {
  const tone = toneLimits.findIndex((limit) => ratio < limit);
  return tone < 0 ? toneLimits.length : tone;
};

/** Converts the attempts of a response. The end of a running attempt is the time of the response. */
export function toAttempts({ spans, itemMs }: Pick<Timeline, 'spans' | 'itemMs'>): Attempts {
  const index = Uint32Array.from(spans.start.keys()).sort((a, b) => (spans.start[a] ?? 0) - (spans.start[b] ?? 0));
  const count = index.length;
  const lane = new Uint32Array(count);
  const start = new Float64Array(count);
  const end = new Float64Array(count);
  const rate = new Float64Array(count);
  const out = new Uint8Array(count);
  const tone = new Uint8Array(count);
  index.forEach((from, i) => {
    const outcome = spans.out[from] ?? 'done';
    const items = spans.items[from] ?? 0;
    // Times are rounded to milliseconds, so a short attempt can have 0 ms. It gets 1 ms, so that it stays visible.
    const ms = Math.max(1, spans.ms[from] ?? 0);
    lane[i] = spans.lane[from] ?? 0;
    start[i] = spans.start[from] ?? 0;
    end[i] = (start[i] ?? 0) + ms;
    out[i] = toCode(outcome);
    rate[i] = spans.kind[from] === 'map' ? findRate(outcome, items / ms, itemMs) : 0;
    const runMs = spans.phases[from]?.[3] ?? ms;
    tone[i] = itemMs > 0 && items > 0 ? toTone(runMs / items / itemMs) : 1;
  });
  return { count, index, lane, start, end, rate, out, tone };
}

/**
 * Returns the speed of an attempt in items per second. For a running attempt, the number of completed items is unknown, so the speed is
 * estimated from the job's median time per item. Without this estimate, the speed of the job would seem to drop at the end.
 */
function findRate(outcome: AttemptOutcome, itemsPerMs: number, itemMs: number): number {
  // An attempt with one failed item can have completed hundreds of others.
  if (outcome === 'done' || outcome === 'again' || outcome === 'failed') return 1_000 * itemsPerMs;
  return outcome === 'running' && itemMs > 0 ? 1_000 * Math.min(itemsPerMs, 1 / itemMs) : 0;
}
