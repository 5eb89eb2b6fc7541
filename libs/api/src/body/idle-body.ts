import { Fault, limits } from '@das/contracts';
import type { Request } from 'express';

/**
 * Creates the fault for an upload that paused for too long. The API reports it when it notices the pause ({@link onIdleBody}), or when it
 * finds that the store has deleted the job because of the pause.
 */
export const createUploadIdleFault = (): Fault =>
  new Fault(
    'JOB_ENDED',
    `the upload paused for more than ${limits.uploadIdleMs / 60_000} minutes, so its job was deleted`,
    { hint: 'submit the job again and send the input without long pauses' },
  );

/** Calls `paused` if no data arrives for `limits.uploadIdleMs`. The total time for the part `input` is not limited. */
export function onIdleBody(request: Request, paused: () => void): void {
  request.setTimeout(limits.uploadIdleMs, paused);
  // After the body is complete, the client only waits for the response, possibly until the job ends. This is not a pause of the upload.
  request.once('end', () => request.setTimeout(0));
}
