import { type Cancel, type Clock, type DurationMs, type EpochMs, toDurationMs, toEpochMs } from '@das/kernel';

/** Longest timeout that setTimeout accepts (ms). Longer timers consist of several timeouts. */
const timerMaxMs = 2 ** 31 - 1;
/** A timer of at least this duration may fire a millisecond late (ms). */
const longTimerMs = 100;

/**
 * Returns when a repeated timer fires next (monotonic ms). Waking an idle process costs more than the work of most timers. So the timers of
 * round intervals move to common times: a period is up to a tenth shorter, at most 100 ms, and never longer than `every`.
 * @internal
 */
export function findNextDue(now: number, every: number): number {
  const grid = Math.min(every, 1_000);
  if (grid % 250 !== 0 || 1_000 % grid !== 0 || every % grid !== 0) return now + every;
  return Math.max(Math.floor((now + every) / grid) * grid, now + every - grid / 10);
}

/** The clock of this machine. `now` follows the system clock, so it can jump. `monotonic` never jumps. */
export class SystemClock implements Clock {
  /** `keepsAlive`: whether a waiting timer keeps the process alive. */
  constructor(private readonly keepsAlive = true) {}

  now(): EpochMs {
    return toEpochMs(Date.now());
  }

  monotonic(): DurationMs {
    return toDurationMs(performance.now());
  }

  callAfter(after: number, fire: () => void): Cancel {
    const due = performance.now() + Math.max(0, after);
    let timer: NodeJS.Timeout;
    const wait = (): void => {
      const left = due - performance.now();
      // setTimeout rounds the time down. So it can fire a fraction of a millisecond too early, and the timer is then set again.
      if (left <= 0) fire();
      else start(Math.ceil(left));
    };
    const start = (ms: number): void => {
      timer = setTimeout(wait, Math.min(ms, timerMaxMs));
      if (!this.keepsAlive) timer.unref();
    };
    // One more millisecond saves that second wake-up, and is too little to matter for a long timer.
    const slackMs = after >= longTimerMs ? 1 : 0;
    start(Math.max(0, Math.ceil(after)) + slackMs);
    return () => clearTimeout(timer);
  }

  callEvery(every: number, fire: () => void): Cancel {
    let cancel: Cancel;
    const schedule = (after: number): void => {
      cancel = this.callAfter(after, () => {
        const now = performance.now();
        schedule(findNextDue(now, every) - now);
        fire();
      });
    };
    schedule(every);
    return () => cancel();
  }
}
