import type { StrategyName } from '@das/election';
import type { DirectedScenario } from './directed.js';
import { InvariantViolation } from '../cluster/invariant-checker.js';
import { type Mutant } from './mutant.js';
import { mutants } from './mutants.js';
import { simulate } from '../runs/simulate.js';
import type { Mutation } from '../cluster/mutation.js';

const strategies: readonly StrategyName[] = ['bully', 'raft', 'lease'];

/** Returns the invariant that a mutant violates in the run of this seed, or undefined if it violates none. */
function findViolation(mutation: Mutation, seed: number): string | undefined {
  try {
    simulate(seed, { strategy: strategies[seed % strategies.length] ?? 'bully', mutation });
    return undefined;
  } catch (error) {
    if (error instanceof InvariantViolation) return error.promise;
    throw error;
  }
}

/**
 * Disables one safety rule of the product at a time, and reports whether the simulation detects this. Returns the number of rules for which
 * it does not.
 */
export function findMutants(report: (line: string) => void): number {
  let missed = 0;
  for (const [name, mutant] of Object.entries(mutants)) {
    const found = detectMutant(mutant);
    if (found === undefined) missed += 1;
    report(`${(found ?? 'NOT FOUND').padEnd(16)} ${name}`);
  }
  return missed;
}

/**
 * Returns what detected the mutant: its fixed scenario or a random run. Returns undefined if neither detected it. Also returns undefined if
 * the scenario is wrong, which means that it fails even with the unchanged code.
 */
function detectMutant({ mutation, seedsMax = 0, directed }: Mutant): string | undefined {
  if (directed !== undefined && (isFailing(directed, {}) || !isFailing(directed, mutation))) return undefined;
  for (let seed = 1; seed <= seedsMax; seed += 1)
    if (findViolation(mutation, seed) !== undefined) return `random run ${seed}`;
  return directed === undefined ? undefined : 'its scenario';
}

function isFailing(directed: DirectedScenario, mutation: Mutation): boolean {
  try {
    directed(mutation);
    return false;
  } catch {
    return true;
  }
}
