// @tier always
import { clusterConfig, createRng, lanConfig } from '@das/memberlist';
import { measureUpdateCost, countMistakes, detectFailure, measureLoad, slowDown, spreadUpdate } from './experiments.js';
import { Fleet, type FleetOptions } from './fleet.js';
import { SharedIndex } from './shared-index.js';
import { mean, quantile } from './statistics.js';

const startFleet = (options: FleetOptions): Fleet => {
  const fleet = new Fleet(options);
  fleet.time.advance(2_000);
  return fleet;
};

describe('a cluster of any size', () => {
  it.each([
    ['lan', lanConfig],
    ['cluster', clusterConfig],
  ])('sends one ping and one ack per period and member: %s', (_, config) => {
    for (const members of [10, 100, 400]) {
      const { datagrams, datagramBytes } = measureLoad(startFleet({ members, seed: 1, config }), 10_000);
      const periods = 1_000 / config.probeIntervalMs;
      expect(Math.abs(datagrams / (2 * periods) - 1)).toBeLessThan(0.01);
      expect(datagramBytes / periods).toBeLessThan(110);
    }
  });

  it.each([10, 100, 400])('spreads an update among %i members in O(log n) rounds of gossip', (members) => {
    const { gossipIntervalMs, gossipNodes } = lanConfig;
    const model = ((2 * Math.log(members)) / gossipNodes) * gossipIntervalMs;
    const last = [1, 2, 3, 4, 5].map((seed) => {
      const { delaysMs, missing } = spreadUpdate(startFleet({ members, seed }));
      expect([delaysMs.length, missing]).toEqual([members - 1, 0]);
      return Math.max(...delaysMs);
    });
    // `model` is the theoretical time until the last member knows the update. The limit is higher, because each member first waits for its
    // next gossip, and because the test measures the slowest of many members.
    expect(quantile(last, 0.5)).toBeLessThan(2 * model + gossipIntervalMs);
  });

  it('sends O(log n) datagrams per member for one update', () => {
    for (const members of [10, 100, 400]) {
      const fleet = startFleet({ members, seed: 3 });
      const cost = measureUpdateCost(fleet, measureLoad(fleet, 5_000));
      expect(cost).toBeGreaterThan(2);
      expect(cost).toBeLessThan(4 * Math.ceil(Math.log10(members + 1)) + 2);
    }
  });

  it.each([
    [10, 20],
    [100, 10],
  ])('with %i members suspects a dead member after two periods on average', (members, trials) => {
    const found = Array.from({ length: trials }, (_, i) => detectFailure(startFleet({ members, seed: 100 + i })));
    const periods = mean(found.map(({ firstSuspicionMs }) => firstSuspicionMs)) / lanConfig.probeIntervalMs;
    expect(periods).toBeGreaterThan(1.3);
    expect(periods).toBeLessThan(2.7);
    const least = lanConfig.suspicionMult * Math.max(1, Math.log10(members)) * lanConfig.probeIntervalMs;
    for (const { firstSuspicionMs, firstMs, allMs } of found) {
      expect(firstMs - firstSuspicionMs).toBeGreaterThanOrEqual(least - 5);
      expect(allMs - firstMs).toBeLessThan(1_500);
    }
    expect(
      quantile(
        found.map(({ firstMs }) => firstMs),
        0.5,
      ),
    ).toBeLessThan(least + 4_000);
  });

  it('declares no member dead if 5 % of all packets are lost', () => {
    const fleet = startFleet({ members: 100, seed: 4 });
    fleet.network.loss = 0.05;
    expect(countMistakes(fleet, 60_000)).toMatchObject({ deaths: 0, memberHours: 100 / 60 });
  });

  it('has the same results for the same seed, and other results for another seed', () => {
    const run = (seed: number): unknown[] => {
      const fleet = new Fleet({ members: 30, seed });
      fleet.network.loss = 0.2;
      return [countMistakes(fleet, 10_000), spreadUpdate(fleet), detectFailure(fleet), fleet.network.traffic];
    };
    expect(run(5)).toEqual(run(5));
    expect(run(5)).not.toEqual(run(6));
  });

  it('exchanges its table by push/pull, with the expected traffic', () => {
    const fleet = new Fleet({ members: 40, seed: 7, config: { pushPullIntervalMs: 1_000 } });
    const { bytes, everyMs } = fleet.pushPullCost;
    const { streams, streamBytes } = measureLoad(fleet, 60_000);
    expect(everyMs).toBe(2_000);
    expect(Math.abs(streams * (everyMs / 1_000) - 1)).toBeLessThan(0.1);
    expect(streamBytes / streams).toBeCloseTo(bytes, 0);
  });
});

describe('slow members', () => {
  const countWithSlowMembers = (
    how: 'blocked' | 'stopped',
    pauseMs: number,
    options: object,
  ): ReturnType<typeof countMistakes> => {
    const fleet = new Fleet({ members: 64, seed: 8, ...options });
    slowDown(fleet, fleet.members.slice(0, 8), { how, pauseMs, awakeMs: 1 });
    fleet.time.advance(5_000);
    return countMistakes(fleet, 60_000);
  };
  const swimLike = { config: { awarenessMaxMultiplier: 1, suspicionMaxTimeoutMult: 1 }, pauseRule: false };

  it('cause 50 times fewer healthy members to be declared dead with Lifeguard', () => {
    const without = countWithSlowMembers('blocked', 8_000, swimLike);
    const lifeguard = countWithSlowMembers('blocked', 8_000, {});
    expect(without.deaths).toBeGreaterThan(100);
    expect(lifeguard.deaths).toBeLessThanOrEqual(without.deaths / 50);
    expect(lifeguard.suspicions).toBeLessThan(without.suspicions / 3);
  });

  it('suspect no member after a suspension, because they detect their own pauses', () => {
    expect(countWithSlowMembers('stopped', 2_000, { pauseRule: false }).suspicions).toBeGreaterThan(20);
    expect(countWithSlowMembers('stopped', 2_000, { pauseRule: true }).suspicions).toBe(0);
  });
});

describe('SharedIndex', () => {
  it('has the same results as a Map', () => {
    const rng = createRng(9);
    const shared = new SharedIndex(new Map(['a', 'b', 'c'].map((name, id) => [name, id])));
    const copy = new Map<string, number>();
    const names = ['a', 'b', 'c', 'd', 'e'];
    for (let i = 0; i < 2_000; i++) {
      const name = names[Math.floor(rng() * names.length)] ?? '';
      if (rng() < 0.05) for (const index of [shared, copy]) index.clear();
      else if (rng() < 0.5) for (const index of [shared, copy]) index.set(name, i);
      expect(names.map((each) => shared.get(each))).toEqual(names.map((one) => copy.get(one)));
    }
  });
});

describe('statistics', () => {
  it('are computed from the values', () => {
    expect([quantile([3, 1, 2, 4], 0.5), quantile([3, 1, 2, 4], 0.99), quantile([5], 0.5), mean([1, 2, 6])]).toEqual([
      2, 4, 5, 3,
    ]);
    expect([quantile([], 0.5), mean([])]).toEqual([Number.NaN, Number.NaN]);
  });
});
