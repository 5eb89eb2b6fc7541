import { type ClusterClient, ProblemError } from '@das/client';
import type { Proof, ProofFolder } from '@das/workspace';

/** Pause after a request has failed on all nodes (ms). */
export const retryMs = 1_000;

/** Returns whether the cluster has refused a request, so that repeating it cannot help. */
export const isFinalError = (error: unknown): error is ProblemError =>
  error instanceof ProblemError && error.status < 500 && error.problem.code !== 'BODY_TIMEOUT';

/** A job, and what its file service needs. */
export interface ServedJob {
  readonly client: ClusterClient;
  readonly job: string;
  readonly proof: Proof;
  readonly proofs: ProofFolder;
  /** Whether the user trusts the cluster. Otherwise the service refuses every request. */
  readonly isTrusted: boolean;
  readonly note: (message: string) => void;
}
