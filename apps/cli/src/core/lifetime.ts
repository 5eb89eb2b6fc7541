import { UsageError, parseDuration } from './parse.js';

/** The options that end a node. */
export interface LifetimeOptions {
  readonly idleExit?: string | undefined;
  readonly timeLimit?: string | undefined;
  readonly drainTime?: string | undefined;
}

/** All values are in ms. The last two count from the start of the node. */
export interface Lifetime {
  readonly idleMs: number | undefined;
  readonly drainAfterMs: number | undefined;
  readonly stopAfterMs: number | undefined;
}

/** An allocator needs this time to notice that a job does not fit an idle node (ms). */
const durationMsMin = 10_000;
/** Time that a node needs to stop on a busy machine (ms). */
const stopMs = 15_000;

/** Returns when a node ends. `leftMs` is the time limit of its allocation. @throws UsageError. */
export function planLifetime({ idleExit, timeLimit, drainTime }: LifetimeOptions, leftMs?: number): Lifetime {
  const idleMs = idleExit === undefined ? undefined : parseLongDuration(idleExit, '--idle-exit');
  const limitMs = timeLimit === undefined ? leftMs : parseLongDuration(timeLimit, '--time-limit');
  const drainMs = drainTime === undefined ? undefined : parseDuration(drainTime, '--drain-time');
  if (drainMs !== undefined && !(drainMs < (limitMs ?? 0)))
    throw new UsageError('--drain-time must be shorter than the time limit', { hint: 'set a longer --time-limit' });
  if (limitMs === undefined) return { idleMs, drainAfterMs: undefined, stopAfterMs: undefined };
  const drainAfterMs = Math.round(limitMs - (drainMs ?? limitMs / 10));
  return { idleMs, drainAfterMs, stopAfterMs: limitMs - Math.min(stopMs, limitMs / 20) };
}

function parseLongDuration(text: string, field: string): number {
  const ms = parseDuration(text, field);
  if (ms >= durationMsMin) return ms;
  throw new UsageError(`${text} is too short`, { field, expected: `at least ${durationMsMin / 1_000}s` });
}
