// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDasWith, startProgram } from '../support/command-line.js';
import { clusterForTests, dasProgram, until, writeFiles } from '../support/harness.js';

describe('the failures of a workspace job', () => {
  const home = createTestFolder();
  const otherHome = createTestFolder();
  const toEnv = (HOME: string) => ({ HOME, XDG_STATE_HOME: join(HOME, '.local/state') });
  // node-2 does not see the manifests, and a node under Landlock runs no remote parts.
  const running = clusterForTests({
    nodes: 2,

    nodeEnv: (node) => (node === 'node-2' ? { ...toEnv(otherHome), DAS_SANDBOX: 'landlock' } : toEnv(home)),
  });
  const das = (...words: string[]) => runDasWith(running, home, words, { env: toEnv(home) });
  const runOnce = (command: string, ...flags: string[]) => das('run', '--command', command, '--range', '0:1', ...flags);
  const countLines = (name: string): number => readFileSync(join(home, name), 'utf8').split('\n').length - 1;

  it('repeat an error only with --retries, also in a retry', async () => {
    const failed = await runOnce('echo {} >> plain; exit 3');
    expect(failed.code).toBe(1);
    expect(countLines('plain')).toBe(1);
    await das('retry', readJobId(failed));
    await runOnce('echo {} >> explicit; exit 3', '--retries', '2');
    expect(countLines('plain')).toBe(2);
    expect(countLines('explicit')).toBe(2);
  });

  it.each([
    ['job.py', 'rate.py', 'RATE = #', 'import rate\ndef map(n): return [#, rate.RATE]'],
    ['job.mjs', 'rate.mjs', 'export default #', "import rate from './rate.mjs'; export const map = () => [#, rate]"],
  ])('never make a retry of %s mix its old text with a new module', async (script, module, moduleText, scriptText) => {
    const save = (name: string, text: string, version: string) =>
      writeFiles(home, { [name]: text.replace('#', version) });
    const retryAll = (...flags: string[]) => das('retry', 'last', '--all', ...flags);
    await save(module, moduleText, '1');
    await save(script, scriptText, '1');
    await das('run', script, '--range', '0:1');

    await save(module, moduleText, '2');
    await save(script, scriptText, '1');
    expect((await retryAll()).stdout).toBe('[1,2]\n');

    await save(script, scriptText, '2');
    expect(await retryAll()).toMatchObject({ stdout: '[1,2]\n', stderr: expect.stringContaining('give --script') });

    await save(module, moduleText, '3');
    for (const mixed of [await retryAll(), await retryAll()]) {
      expect(mixed).toMatchObject({ code: 1, stdout: '' });
      expect(mixed.stderr).toContain(`${module} has changed since this job`);
    }
    expect((await retryAll('--script', script)).stdout).toBe('[2,3]\n');
  });

  it.each([
    ['run', '--node', 'node-2', '--range', '0:9', '--command', 'echo {}'],
    ['exec', '--node', 'node-2', '--', 'true'],
  ])('end das %s on a node without the workspace', async (...words) => {
    const { code, stderr } = await das(...words);
    expect(code).not.toBe(0);
    expect(stderr).toMatch(/no node can run items in your environment: node-2: [^]*hint: .*--sandbox/);
  });

  it('do not include an own node that is down', async () => {
    const env = { ...toEnv(home), DAS_HOME: running.home };
    await running.cluster.getNode('node-1').kill('SIGTERM');
    const words = [process.execPath, dasProgram, 'run', '--range', '0:2', '--command', 'echo {}'];
    const run = startProgram(running, home, words, { env });
    await until('the job waits', async () => run.stderr().includes('The node on your machine (node-1) is down'));
    await running.cluster.getNode('node-1').restart();
    expect(await run.ended).toMatchObject({ code: 0, stdout: '0\n1\n' });
  });
});
