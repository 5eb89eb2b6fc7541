// @tier ci
import type { StrategyName } from '@das/election';
import type { Mutation } from '../cluster/mutation.js';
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

  it('reads a whole job again only for a new generation, if there is no fault', () => {
    const causes = new Set<string>();
    const mutation: Mutation = {
      wrapScheduler: (real) => (scheduler, event, now) => {
        const effects = real(scheduler, event, now);
        const { incidents, jobs } = scheduler.assigner;
        const hasRestarted = [...jobs.values()].some(({ record }) => record.generation > 1);
        for (const { kind, cause } of incidents)
          if (kind === 'jobRead' && !(hasRestarted && cause === 'staleJob')) causes.add(cause);
        return effects;
      },
    };
    for (let seed = 1; seed <= 8; seed += 1) simulate(seed, { loss: 0, faultEveryMs: undefined, mutation });
    expect([...causes].filter((cause) => cause !== 'newState')).toEqual(['newJob']);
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
