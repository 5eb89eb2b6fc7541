import type { ClusterClient } from '@das/client';
import type { Proof, ProofFolder } from '@das/workspace';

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
