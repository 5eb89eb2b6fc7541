/* What happens to a job whose output cannot be printed. */
import { type ClusterClient, abandonJob } from '@das/api-client';
import type { JobView } from '@das/contracts';
import { ExitError, exitCodes } from '../../errors.js';
import { OutputClosedError, OutputError } from '../../process-io.js';

/** Maximum time for the cancellation after the output has failed (ms). */
const cancelMs = 3_000;

/** Returns whether nothing more can be printed. */
const isOutputFailure = (thrown: unknown): thrown is OutputClosedError | OutputError =>
  thrown instanceof OutputClosedError || thrown instanceof OutputError;

/**
 * Cancels a job if its output cannot be printed, as a shell would stop its loop. The items of a workspace job end normally. Resolves with the reason.
 * @throws other errors.
 */
export async function cancelAtOutputFailure(
  client: ClusterClient,
  job: JobView,
  printing: Promise<unknown>,
): Promise<OutputClosedError | OutputError | undefined> {
  try {
    return void (await printing);
  } catch (thrown) {
    if (!isOutputFailure(thrown)) throw thrown;
    await abandonJob(client, job.id, cancelMs, job.workspace === undefined ? {} : { soon: true });
    return thrown;
  }
}

/** Returns the error with which `das run` ends after its output has failed. */
export function explainOutputFailure({ id, state }: JobView, failure: OutputClosedError | OutputError): Error {
  if (failure instanceof OutputError) {
    const command = state === 'cancelled' ? 'retry' : 'results';
    return new OutputError(failure.message, {
      hint: `finished items are kept; \`das ${command} ${id}\` prints all output`,
    });
  }
  // Items have not run, so a script with `set -o pipefail` must notice it.
  return new ExitError(
    { cancelled: exitCodes.brokenPipe, failed: exitCodes.failed }[state as string] ?? exitCodes.succeeded,
  );
}
