import type { JobState, ReplyOf, createJob } from '@das/contracts';
import type { JobId } from '@das/kernel';

/** A stored idempotency key and its job. `state` is undefined if the job was deleted. */
export interface StoredKey {
  readonly job: JobId;
  readonly state: JobState | undefined;
  /** Digest of the complete submission. Undefined until the upload is sealed. */
  readonly digest: string | undefined;
}

/** The new job, and the digest of its submission if the digest is already known. */
export interface KeyQuery {
  readonly job: JobId;
  readonly digest?: string | undefined;
}

type Verdict = NonNullable<ReplyOf<typeof createJob>['key']>['verdict'];

/**
 * Decides whether a new job gets its idempotency key.
 * - `free`: no other job has the key, so the new job gets it.
 * - `own`: the new job already has the key, because the request to create this job was repeated after a lost reply.
 * - All other values: another job has the key. The value says whether both submissions have the same body.
 * A key lives as long as its job. But a job that ended before its upload was complete loses its key, because its body is unknown.
 */
export function compareKey(held: StoredKey | undefined, ask: KeyQuery): 'free' | 'own' | Verdict {
  if (held?.state === undefined) return 'free';
  if (held.job === ask.job) return 'own';
  if (held.digest === undefined) return held.state === 'submitted' ? 'uploading' : 'free';
  if (ask.digest === undefined) return 'unknown';
  return held.digest === ask.digest ? 'same' : 'different';
}
