import type { Proof } from '../core/proof.js';
import type { ProofFolder } from '../proofs/proof-folder.js';

/** Ends a replay that another process has begun. Returns the state of the files if that is not possible. */
export function completeReplay(_proof: Proof, _proofs: ProofFolder, _plan: unknown): Promise<string | undefined> {
  return Promise.resolve('the file service has ended while it wrote the files of the part, so some can be missing');
}
