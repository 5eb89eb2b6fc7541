// @tier release
import process from 'node:process';
import { NodeRuntime } from '../nodejs/nodejs-runtime.js';
import { mapRange, runPart } from '../testing/runtime-parts.js';
import { launchModes, workerBench } from '../testing/worker-bench.js';

describe('JavaScript', () => {
  // Each interpreter needs different system files in the sandbox. A node tests its sandbox only with Python, so this test uses JavaScript.
  it.each(launchModes)('runs in a worker by %s', async (how) => {
    const bench = await workerBench({ how, runtime: new NodeRuntime(process.execPath) });
    try {
      const { runtime } = await bench.pool.acquire({ job: 'j', generation: 1 });
      const text = 'export const map = (item) => item * item';
      const script = { job: 'j', node: 'n', language: 'javascript', filename: 'j.js', text, params: {} } as const;
      expect(await runtime.load(script)).toBeUndefined();
      expect((await runPart(runtime, mapRange(2, 4))).lines).toEqual(['4', '9']);
    } finally {
      await bench.close();
    }
  });
});
