import type { DirectedScenario } from './directed.js';
import type { Mutation } from '../cluster/mutation.js';

/**
 * A simulated cluster in which one safety rule of the product is disabled, for example that the store rejects writes of earlier terms. The
 * invariant checker must detect the resulting errors.
 */
export interface Mutant {
  readonly mutation: Mutation;
  /** Maximum number of random runs until one of them detects the mutant. Omitted if only the scenario `directed` detects it. */
  readonly seedsMax?: number;
  /**
   * A fixed scenario that detects the mutant. Needed if random runs rarely detect it, for example because another safety rule prevents the
   * same error.
   */
  readonly directed?: DirectedScenario;
}
