import type { OpenPart } from '@das/contracts';
import { Scenario, createJobRecord, openPart } from '../assigner.scenario.js';
import { getRetryDelayMs } from './retry-delay.js';

const { options } = createJobRecord('x', 1).spec;
const within = (ms: number) => [ms * 0.8, ms * 1.2] as const;

describe('the pause before a retry', () => {
  it.each([
    ['doubles from the given time up to 10 min', 10_000, [10_000, 20_000, 40_000, 80_000, 160_000, 320_000, 600_000]],
    ['is 0, 1, 2, 4 … 60 s by default', undefined, [0, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000]],
  ])('%s, each ± 20 %%', (_rule, first, expected) => {
    for (const [i, ms] of expected.entries()) {
      const pauses = Array.from({ length: 100 }, (_, item) =>
        getRetryDelayMs({ ...options, retryDelayMs: first }, i + 1, `map:${item}-${item + 1}~${i + 1}`),
      );
      const [least, most] = within(ms);
      expect(Math.min(...pauses)).toBeGreaterThanOrEqual(least);
      expect(Math.max(...pauses)).toBeLessThanOrEqual(most);
      expect(new Set(pauses).size).toBeGreaterThan(ms === 0 ? 0 : 50);
    }
  });
});

describe('a job whose items wait for a retry', () => {
  const start = (retry: OpenPart) => {
    const cluster = Scenario.withNode(1);
    const spec = { options: { ...options, itemsPerPart: 50, retryDelayMs: 10_000 } };
    const [first] = cluster.load(createJobRecord('j', 100, { spec })).attempts;
    return { cluster, first: first!, next: cluster.finish(first!, { items: 49, children: [retry] }).attempts };
  };

  it('runs its other items during the pause, and then the retry', () => {
    const { cluster, next } = start(openPart('map', 7, 8, { tries: 1 }));
    expect(next).toMatchObject([{ part: 'map:50-100' }]);
    expect(cluster.finish(next[0]!)).toMatchObject({ attempts: [], advances: [] });
    expect(cluster.wait(7_000).sendHeartbeat('node-1', 1).attempts).toEqual([]);
    const retried = cluster.wait(5_000).sendHeartbeat('node-1', 1).attempts;
    expect(retried).toMatchObject([{ part: 'map:7-8~1' }]);
    expect(cluster.finish(retried[0]!).advances).toMatchObject([{ to: 'succeeded' }]);
  });

  it('uses the pause that the script has chosen', () => {
    const { cluster, next } = start(openPart('map', 7, 8, { tries: 1, cooldownMs: 30_000 }));
    cluster.finish(next[0]!);
    expect(cluster.wait(29_999).sendHeartbeat('node-1', 1).attempts).toEqual([]);
    expect(cluster.wait(1).sendHeartbeat('node-1', 1).attempts).toMatchObject([{ part: 'map:7-8~1' }]);
  });

  it('waits for the rest of the pause after the leader has reloaded the job', () => {
    const { cluster, first, next } = start(openPart('map', 7, 8, { tries: 1, cooldownMs: 30_000 }));
    cluster.finish(next[0]!);
    cluster.wait(10_000).do({ kind: 'jobsStale', jobs: [first.job] });
    expect(
      cluster.load(createJobRecord('j', 100, { cut: 100 }), {}, [openPart('map', 7, 8, { tries: 1 })]).attempts,
    ).toEqual([]);
    expect(cluster.wait(19_999).sendHeartbeat('node-1', 1).attempts).toEqual([]);
    expect(cluster.wait(1).sendHeartbeat('node-1', 1).attempts).toMatchObject([{ part: 'map:7-8~1' }]);
  });
});
