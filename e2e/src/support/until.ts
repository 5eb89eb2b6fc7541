import type { JobView } from '@das/contracts';
import { until as pollUntil } from '@das/testing';
import type { Rest } from './rest.js';

/** Default timeout of {@link until} (ms). */
const untilMs = 90_000;
/** Time between two calls of the function that {@link until} repeats (ms). */
const lookMs = 50;

/** Waits like `until` of libs/testing, with pauses that are long enough for requests to a cluster. */
export const until = <T>(what: string, look: () => Promise<T | false | undefined>, withinMs = untilMs): Promise<T> =>
  pollUntil(look, { what, withinMs, everyMs: lookMs });

/** Waits until a node reports that the job has ended. Resolves with the job. */
export const waitForEnd = (rest: Rest, id: string, withinMs?: number): Promise<JobView> =>
  until(
    `job ${id} has ended`,
    async () => {
      const view = await rest.view(id);
      return view.finishedAt !== undefined && view;
    },
    withinMs,
  );
