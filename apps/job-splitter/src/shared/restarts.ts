import { Fault } from '@das/contracts';

/** Creates the error for a client that was reading pages of a job when `split` ran again and returned different items. */
export const createRestartFault = (generation: number): Fault =>
  new Fault(
    'JOB_RESTARTED',
    `split() returned different items, so the job restarted (generation ${generation}); read the results again`,
  );

/** Formats a failure as the last line of a response that has already started. */
export const formatFailure = (failure: object): Uint8Array =>
  new TextEncoder().encode(`${JSON.stringify({ $failed: failure })}\n`);

/** Yields the pages. If a page throws JOB_RESTARTED, the last line is `{"$failed":{…}}`. */
export async function* endAtRestart(pages: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  try {
    yield* pages;
  } catch (error) {
    if (!(error instanceof Fault) || error.code !== 'JOB_RESTARTED') throw error;
    yield formatFailure({ code: error.code, message: error.message });
  }
}
