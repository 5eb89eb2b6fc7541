import { SystemClock } from '@das/platform/basics';
import { waitUntil } from '@das/supervisor';

/** Faults hit real processes, so all waits use real time. */
export const clock = new SystemClock();

/** Calls `look` until it returns a value or the time has expired. A rejection counts as no value. */
export const waitFor = <T>(
  look: () => Promise<T | undefined>,
  withinMs: number,
  everyMs: number,
): Promise<T | undefined> => waitUntil(() => look().catch(() => undefined), { clock, withinMs, everyMs });
