// @tier release
import { basename } from 'node:path';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { startProgram } from '../support/command-line.js';
import { clusterForTests, dasProgram, shared, until, writeFiles } from '../support/harness.js';

const folder = createTestFolder();
const running = clusterForTests(shared.twoNodes);

const findRunningJob = async (): Promise<string | undefined> =>
  (await running.node(1).call(api.listJobs, { state: 'running' })).jobs.find(({ name }) => name === basename(folder))
    ?.id;

describe('das run --watch', () => {
  it('runs the job again after a change, cancels the previous job, and cancels the current job after Ctrl-C', async () => {
    const endless = 'import time\ndef map(n):\n    time.sleep(1000)\n';
    await writeFiles(folder, { 'main.py': 'import v\ndef map(n): return v.V\n', 'v.py': 'V = 1\n' });
    const command = [
      process.execPath,
      dasProgram,
      'run',
      '--watch',
      folder,
      '--range',
      '0:1',
      '--name',
      basename(folder),
    ];
    const { child, ended, stdout, stderr } = startProgram(running, folder, command);
    try {
      const waitForOutput = (what: string, seen: () => boolean) => until(what, async () => seen());
      await waitForOutput('the first result', () => stdout() === '1\n' && stderr().includes('waiting for changes'));
      await writeFiles(folder, { 'v.py': 'V = 2\n' });
      await waitForOutput('the second result', () => stdout() === '1\n2\n');
      await writeFiles(folder, { 'v.py': 'V = (\n' });
      await waitForOutput('the syntax error', () => stderr().includes('v.py, line 1'));
      // The syntax error is repaired last, so that no job can start between the two writes.
      await writeFiles(folder, { 'main.py': endless, 'v.py': 'V = 3\n' });
      const job = await until('the endless job', findRunningJob);
      await writeFiles(folder, { 'main.py': 'def map(n): return 4\n' });
      await waitForOutput('the third result', () => stdout() === '1\n2\n4\n');
      expect((await running.waitForEnd(job)).state).toBe('cancelled');
      await writeFiles(folder, { 'main.py': endless });
      const last = await until('the last job', findRunningJob);
      child.kill('SIGINT');
      expect((await ended).code).toBe(130);
      expect((await running.waitForEnd(last)).state).toBe('cancelled');
    } finally {
      child.kill('SIGKILL');
      await ended;
    }
  });
});
