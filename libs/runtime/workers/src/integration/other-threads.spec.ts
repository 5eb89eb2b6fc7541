// The kernel counts these threads only for an ordinary user, who runs this tier in CI.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterFile, needs } from '@das/testing/run';
import { mapRange, runPart } from '../testing/runtime-parts.js';
import { benchHarness } from '../testing/bench-harness.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { launchModes } from '../testing/worker-bench.js';

needs('python');

/** A higher number would take the threads of the workers that other tests have started before. */
const processes = 256;

beforeAll(async () => {
  const start = `[threading.Thread(target=time.sleep, args=(600,)).start() for _ in range(${processes})]`;
  const desktop = spawn('python3', ['-uc', `import threading, time; ${start}; print()`]);
  afterFile(() => desktop.kill('SIGKILL') && once(desktop, 'exit'));
  await once(desktop.stdout, 'data');
});

describe.each(launchModes)('a worker (%s)', (how) => {
  const { load } = useWorkers(() => benchHarness({ how, limits: { processes } }));

  it('can start a thread, although its user already has as many as the limit permits', async () => {
    const text = 'import threading\ndef map(n):\n    threading.Thread().start()\n    return n';
    const { worker } = await load({ language: 'python', filename: 'job.py', text });
    expect(await runPart(worker, mapRange(0, 1))).toMatchObject({ lines: ['0'], failures: [] });
  });
});
