import type { StrategyName } from '@das/election';
import { simulate } from './simulate.js';

const strategies: readonly StrategyName[] = ['bully', 'raft', 'lease'];

/* tools/simulator/simulate.spec.mjs runs most seeds, with the same command that users run. */
describe('a simulated cluster', () => {
  it.each(strategies)('%s: violates no invariant in a few random runs', (strategy) => {
    for (let seed = 1; seed <= 5; seed += 1) simulate(seed, { strategy });
  });

  it.each(strategies)('%s: writes exactly the same log for the same seed', (strategy) => {
    const [first, second] = [1, 2].map(() => simulate(7, { strategy, trace: true }).cluster.log.join('\n'));
    expect(first?.length).toBeGreaterThan(10_000);
    expect(second).toBe(first);
  });

  it('writes another log for another seed', () => {
    const [first, second] = [7, 8].map((seed) => simulate(seed, { trace: true }).cluster.log.join('\n'));
    expect(second).not.toBe(first);
  });

  it('behaves in the same way with and without a log', () => {
    const [with_, without] = [true, false].map((trace) => simulate(9, { trace }).virtualMs);
    expect(with_).toBe(without);
  });
});
