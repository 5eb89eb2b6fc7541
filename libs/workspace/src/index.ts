export { comparePlaces } from './core/places.js';
export {
  type JobNote,
  type ProcessLimits,
  type Proof,
  type ProvenCode,
  type ProvenJob,
  findForgery,
} from './core/proof.js';
export { combineVariables } from './core/variables.js';
export { readNodePlace, readPlace, readProcessSettings } from './machine/read-place.js';
export { ProofFolder, createWorkspaceKey, toWorkspaceId } from './proofs/proof-folder.js';
