/* The steps of a submission that all clients share: find what the cluster lacks, and repeat the request under one idempotency key. */
import { type JobView, api } from '@das/contracts';
import type { ClusterClient } from './cluster-client.js';
import { ProblemError } from './errors.js';

/** Maximum number of digests in one request to `/v1/objects/missing`. */
const batchMax = 1_000;
const repeatPauseMs = 1_000;

/** Returns the objects that the cluster lacks, each once, and renews the lifetime of the others. @throws ProblemError, NoClusterError. */
export async function listMissingObjects<T extends { readonly sha256: string }>(
  client: ClusterClient,
  objects: readonly T[],
  signal: AbortSignal,
): Promise<T[]> {
  const missing = new Set<string>();
  for (let at = 0; at < objects.length; at += batchMax) {
    const sha256 = objects.slice(at, at + batchMax).map((object) => object.sha256);
    for (const digest of (await client.call(api.findMissingObjects, { sha256 }, { signal })).sha256)
      missing.add(digest);
  }
  return objects.filter(({ sha256 }) => missing.delete(sha256));
}

/** Returns whether the cluster stores a bundle, so that a submission needs only its digest. @throws ProblemError, NoClusterError. */
export async function isCodeStored(client: ClusterClient, digest: string, signal: AbortSignal): Promise<boolean> {
  try {
    await client.call(api.findCode, { digest }, { signal });
    return true;
  } catch (thrown) {
    if (thrown instanceof ProblemError && thrown.status === 404) return false;
    throw thrown;
  }
}

/** A refusal that passes by itself. After an interrupted try, the key stays in use until the node detects the interruption. */
export type Refusal = 'busy' | 'unavailable' | 'keyInUse';

/** The steps that differ between the clients: the CLI streams its input and serves a waiting user, and the SDK serves a program. */
export interface SubmissionSender {
  /** Sends the request with these headers, to another node if one does not respond. */
  send(headers: Readonly<Record<string, string>>): Promise<JobView>;
  /** Called before each repeat. Throws to end the submission. */
  checkRepeat(refusal: Refusal, error: ProblemError): void;
}

/** Creates at most one job, because all tries have the same idempotency key. @throws the errors of `sender`. */
export async function submitUnderKey(client: ClusterClient, key: string, sender: SubmissionSender): Promise<JobView> {
  for (;;) {
    try {
      return await sender.send({ 'idempotency-key': key });
    } catch (thrown) {
      if (!(thrown instanceof ProblemError)) throw thrown;
      sender.checkRepeat(toRefusal(thrown), thrown);
      await client.pause(repeatPauseMs);
    }
  }
}

/** @throws the error if a repeat would be refused too. */
function toRefusal(error: ProblemError): Refusal {
  const { code, status } = error.problem;
  if (code === 'NODE_BUSY') return 'busy';
  if (code === 'IDEMPOTENCY_KEY_IN_USE') return 'keyInUse';
  if (status === 503) return 'unavailable';
  throw error;
}
