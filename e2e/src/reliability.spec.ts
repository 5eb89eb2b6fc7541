import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { type Strategy, performRuns, shortPace, usualPace } from '@das/reliability';
import { startClusterOnTestBus } from '@das/testing';
import { findLeftovers } from '../../tools/leftovers.mjs';
import { repository } from './harness.js';

/**
 * The number and the size of the runs for each test tier. The tiers `full` and `nightly` perform all runs twice: with one process for each
 * node, and with one process for each service.
 */
const tiers = {
  test: { runs: 1, nodes: 3, seconds: 12, pace: shortPace, faultsMax: 4 },
  full: { runs: 5, nodes: 3, seconds: 20, pace: shortPace, faultsMax: 8 },
  nightly: { runs: 15, nodes: 5, seconds: 60, pace: usualPace, faultsMax: 20 },
} as const;
const { DAS_TEST_TIER: tier, DAS_E2E_PROCESSES: layout, DAS_RELIABILITY_SEED: givenSeed } = process.env;
const { runs, ...size } = tiers[tier === 'full' || tier === 'nightly' ? tier : 'test'];
const strategies: readonly Strategy[] = ['bully', 'raft', 'lease'];

/** Seed of the first run. `npm test` always uses the same seed. The longer test tiers use a random seed. */
const first =
  givenSeed === undefined ? (tier === 'full' || tier === 'nightly' ? randomInt(2 ** 30) : 12) : Number(givenSeed);
const cases = Array.from({ length: runs }, (_, index) => ({
  seed: first + index,
  strategy: strategies[(first + index) % strategies.length]!,
}));
/** Timeout of a run (ms). It is longer than the sum of all timeouts within the run. */
const runMs = 400_000 + size.seconds * 3_000;

describe('a job on real processes that are killed, paused and restarted at random', () => {
  it.each(cases)(
    'loses no result and repeats none (seed $seed, $strategy)',
    async ({ seed, strategy }) => {
      const [run] = await performRuns({
        ...size,
        seed,
        strategy,
        runs: 1,
        slots: 2,
        processes: layout === 'split' ? 'split' : 'single',
        baseline: false,
        keep: join(repository, '.das/reliability'),
        leftovers: findLeftovers,
        start: startClusterOnTestBus,
        note: (line) => void process.stdout.write(`${line}\n`),
      });
      expect(run!.violations).toEqual([]);
      // Only one fault is required. On a busy machine, killed nodes take longer to start again, so fewer faults fit into the duration of
      // the job.
      expect(run!.faults.length).toBeGreaterThan(0);
    },
    runMs,
  );
});
