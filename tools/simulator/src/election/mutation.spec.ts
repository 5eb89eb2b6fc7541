// @tier ci
import { type Mutant, mutants } from './mutants.js';
import { hasAgreed, runFaults } from './run-faults.js';
import type { StrategyName } from '@das/election';

/**
 * `MUTATION_SEEDS=200` runs 200 seeds for each defect, and prints how many of them detect the defect. By default, the test stops at the
 * first seed that detects it.
 */
const counted = Number(process.env['MUTATION_SEEDS'] ?? 0);

/** Returns the message of the invariant checker, or undefined if no invariant was violated. */
function findFailure(mutant: Mutant, strategy: StrategyName, seed: number): string | undefined {
  try {
    hasAgreed(runFaults(seed, 3, { strategy, mutation: mutant.mutation }));
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

const cases = Object.entries(mutants).flatMap(([name, mutant]) =>
  mutant.strategies.map((strategy) => [strategy, name, mutant] as const),
);

/** Each test removes one safety rule of elections, and checks that a random run detects this. */
describe('the invariant checker of elections', () => {
  it.each(cases)('%s: detects that %s', (strategy, name, mutant) => {
    if (counted > 0) return count(strategy, name, mutant);
    if (mutant.directed !== undefined) {
      expect(() => mutant.directed?.({})).not.toThrow();
      expect(() => mutant.directed?.(mutant.mutation)).toThrow();
    }
    if (mutant.seedsMax === undefined) return expect(mutant.directed).toBeDefined();
    for (let seed = 1; seed <= mutant.seedsMax; seed += 1)
      if (findFailure(mutant, strategy, seed) !== undefined) return;
    throw new Error(`not found in ${mutant.seedsMax} runs`);
  });

  it.each(['bully', 'raft', 'lease'] as const)('%s: reports nothing if all safety rules exist', (strategy) => {
    const whole: Mutant = { strategies: [strategy], mutation: {} };
    for (let seed = 1; seed <= 20; seed += 1) expect(findFailure(whole, strategy, seed)).toBeUndefined();
  });

  function count(strategy: StrategyName, name: string, mutant: Mutant): void {
    const found = Array.from({ length: counted }, (_, i) => findFailure(mutant, strategy, i + 1));
    const hits = found.filter((text) => text !== undefined);
    const first = found.findIndex((text) => text !== undefined) + 1;
    process.stderr.write(
      `${strategy}: ${name}: ${hits.length} of ${counted}, first by seed ${first}: ${hits[0] ?? '-'}\n`,
    );
    if (mutant.directed === undefined) expect(hits).not.toEqual([]);
  }
});
