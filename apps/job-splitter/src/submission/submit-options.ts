import type { JobId } from '@das/kernel';
import type { Caller } from '../shared/caller.js';
import type { UploadedInput } from './cut-blocks.js';

/** All that a request brings beside the JSON of its submission. */
export interface SubmitOptions extends UploadedInput {
  /** ID from `SubmitterService.createJobId`. The caller creates the ID first, so that it can subscribe to the job before the job exists. */
  readonly job: JobId;
  readonly caller: Caller;
  /** The code, if it is sent as an archive. */
  readonly archive?: Uint8Array | undefined;
  /** Trace context of the caller. The job's trace continues it. */
  readonly traceparent?: string | undefined;
  /** Idempotency-Key. The same submission with the same key returns the same job. */
  readonly key?: string | undefined;
  /** Hash of the key that the client has presented. With it, the job belongs to the extension. */
  readonly keyHash?: string | undefined;
}
