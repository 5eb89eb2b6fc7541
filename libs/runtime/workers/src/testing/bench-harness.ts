import type { RuntimeHarness } from './runtime-harness.js';
import { type BenchOptions, workerBench } from './worker-bench.js';

/** Creates the harness for the contract tests of a runtime. It starts real workers, each for a job of its own. */
export async function benchHarness(
  options: BenchOptions = {},
  more: RuntimeHarness['more'] = {},
): Promise<RuntimeHarness> {
  const { pool, ...bench } = await workerBench(options);
  let jobs = 0;
  return {
    more,
    close: () => bench.close(),
    fresh: async () => {
      const worker = await pool.acquire({ job: `job-${(jobs += 1)}`, generation: 1 });
      let prints = '';
      worker.onPrint = (_stream, text) => (prints += text);
      return {
        worker: worker.runtime,
        prints: () => prints,
        kill: () => worker.kill(),
        cancel: async (graceMs) => {
          await worker.cancel(graceMs);
          return worker.process.exited;
        },
      };
    },
  };
}
