// @tier release
import { join } from 'node:path';
import { type Strategy, performRuns, shortPace } from '@das/reliability';
import { startClusterOnTestBus } from '@das/testing';
import { testSeed } from '@das/testing/run';
import { findLeftovers } from '../../../tools/leftovers.mjs';
import { needsCluster, repository } from '../support/harness.js';

needsCluster();

/** `tools/reliability.mjs --sandbox` performs longer runs with more nodes. */
const size = { nodes: 3, seconds: 12, pace: shortPace, faultsMax: 5 };
const { FAULT_RUNS: runs = 1, DAS_E2E_PROCESSES: layout } = process.env;
const strategies: readonly Strategy[] = ['bully', 'raft', 'lease'];
const cases = Array.from({ length: Number(runs) }, (_, run) => ({ run, seed: testSeed + run }));
/** Timeout of a run (ms). It is longer than the sum of all timeouts within the run. */
const runMs = 400_000 + size.seconds * 3_000;

describe('a sandbox job on real processes that are killed, paused and restarted at random', () => {
  it.each(cases)(
    'loses no result and repeats none (run $run)',
    async ({ seed }) => {
      const [run] = await performRuns({
        ...size,
        seed,
        strategy: strategies.at(seed % strategies.length)!,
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
