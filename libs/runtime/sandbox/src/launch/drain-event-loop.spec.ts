// @tier ci
// @needs system-python
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { performance } from 'node:perf_hooks';
import { needs } from '@das/testing/run';
import { drainEventLoop } from './drain-event-loop.js';

describe('drainEventLoop', () => {
  needs('python');
  it('waits for all output that was written before the awaited message, even if there is other work', async () => {
    // The Python process writes to stderr before it writes `done` to stdout. Node.js is busy at that time, so it finds both outputs at
    // once.
    const text = `
import os, time
while os.read(0, 1):
    os.write(1, b"begins")
    time.sleep(0.004)
    os.write(2, b"print")
    os.write(1, b"done")
`;
    const child = spawn('/usr/bin/python3', ['-I', '-S', '-c', text], { stdio: 'pipe' });
    try {
      let printed = 0;
      let received = '';
      child.stderr.on('data', (chunk: Buffer) => (printed += chunk.length));
      child.stdout.on('data', (chunk: Buffer) => (received += chunk.toString()));
      // Several messages may arrive in one chunk, so the test compares the text instead of counting chunks.
      const waitFor = async (message: string): Promise<void> => {
        while (!received.startsWith(message)) await once(child.stdout, 'data');
      };
      for (let round = 1; round <= 20; round += 1) {
        received = '';
        child.stdin.write('.');
        await waitFor('begins');
        // Other work of Node.js, which finishes before the output arrives.
        const others = stat('/');
        const busyUntil = performance.now() + 12;
        while (performance.now() < busyUntil);
        await waitFor('beginsdone');
        await drainEventLoop();
        expect(printed).toBe(round * 'print'.length);
        await others;
      }
    } finally {
      child.kill('SIGKILL');
      await once(child, 'close');
    }
  });
});
