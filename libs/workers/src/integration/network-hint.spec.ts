import { NodeRuntime } from '../nodejs/nodejs-runtime.js';
import { benchHarness } from '../testing/bench-harness.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { mapRange, runPart } from '../testing/runtime-parts.js';

describe('a JavaScript worker without network access', () => {
  const workers = useWorkers(() => benchHarness({ how: 'bwrap', runtime: new NodeRuntime(process.execPath) }));

  it('suggests --network, although only the cause of the error names the reason', async () => {
    const text = "export const map = () => fetch('http://192.0.2.1/');";
    const { worker } = await workers.load({ language: 'javascript', filename: 'job.mjs', text });
    const { failures } = await runPart(worker, mapRange(0, 1));
    expect(failures).toMatchObject([{ hint: expect.stringContaining('--network') }]);
  });
});
