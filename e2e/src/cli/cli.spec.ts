// @tier ci
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import {
  type Ended,
  openShell,
  readJobId,
  runDas,
  spawnDas,
  startProgram,
  withoutWaitNotes,
} from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { lines, repository, clusterForTests, shared, until } from '../support/harness.js';

const folder = createTestFolder();
const running = clusterForTests(shared.twoNodes);
const shell = openShell(running, folder);

const das = (args: readonly string[]): Promise<Ended> => runDas(running, folder, ...args);
const file = async (name: string, text: string): Promise<string> => {
  await writeFile(join(folder, name), text);
  return name;
};

/** Starts `das run` through `program`, and waits until it shows the progress of a job that the gate holds. */
async function startHeldRun(program: readonly string[], gate: Gate) {
  const words = ['run', await file('held.py', gate.createJob(4).code.text), '--range', '0:8', '--read', gate.folder];
  const started = startProgram(running, folder, [...program, ...words, '--set', 'items-per-part=1']);
  await until('the job runs', async () => /job j-\w+\n[^]*items/.test(started.stderr()));
  return started;
}

describe('das run', () => {
  it('writes results to stdout, everything else to stderr, and exits with 0', async () => {
    await file('square.py', 'def map(n):\n    return n * n\n');
    const { code, stdout, stderr } = await spawnDas(running, folder, 'run', 'square.py', '--range', '0:1000');
    expect(stdout).toBe(Array.from({ length: 1_000 }, (_, n) => `${n * n}\n`).join(''));
    expect(stderr).toContain('succeeded');
    expect(code).toBe(0);
  });

  it('reports no error if the reader of its results closes the pipe early', async () => {
    await file('wide.py', 'def map(n):\n    return "x" * 100\n');
    const { code, stdout, stderr } = await shell('set -o pipefail; das run wide.py --range 0:50000 | head -2');
    expect({ code, stdout }).toEqual({ code: 0, stdout: `"${'x'.repeat(100)}"\n`.repeat(2) });
    expect(stderr).toMatch(/succeeded in .*: 50,000 items \(.*\)\n$/);
    expect(stderr).not.toMatch(/error|warning|EPIPE/i);
    const whole = await shell(`das results ${readJobId({ stderr })} | wc -l`);
    expect(whole.stdout.trim()).toBe('50000');
    expect(withoutWaitNotes(whole.stderr)).toBe('');
  });

  it.each<[string, string[], string]>([
    ['a syntax error', ['run', 'bad.py', '--range', '0:3'], 'line 1'],
    ['an empty script', ['run', 'empty.py', '--range', '0:3'], 'empty'],
    ['no known function', ['run', 'other.py', '--range', '0:3'], 'map'],
  ])('exits with 2 for %s', async (_what, args, words) => {
    await file('bad.py', 'def map(n)\n    return n\n');
    await file('empty.py', '');
    await file('other.py', 'def f(n):\n    return n\n');
    const { code, stderr } = await das(args);
    expect(code).toBe(2);
    expect(stderr).toContain(words);
    expect(stderr).not.toMatch(/\bat .*\.js:\d+/);
  });

  it('continues after a hangup if nohup started it', async () => {
    using gate = new Gate();
    const { child, ended } = await startHeldRun(['nohup', join(repository, 'das')], gate);
    child.kill('SIGHUP');
    gate.open();
    const { code, stdout } = await ended;
    expect({ code, stdout }).toEqual({ code: 0, stdout: lines(8, (item) => item * 2) });
  });
});

describe('das', () => {
  it('shows jobs, nodes and the leader, and prints JSON for programs', async () => {
    expect((await das(['nodes'])).stdout).toContain('node-2');
    expect(JSON.parse((await das(['nodes', '--json'])).stdout)).toBeDefined();
    expect((await das(['status'])).stdout).toMatch(/^leader +node-\d/m);
    await file('hello.py', 'def map(n):\n    print("hello", n)\n    return n\n');
    const id = readJobId(await das(['run', 'hello.py', '--range', '0:2']));
    expect((await das(['jobs'])).stdout).toContain('hello.py');
    expect((await das(['job', 'last'])).stdout).toMatch(new RegExp(`${id}[^]*succeeded`));
    expect((await das(['results', id])).stdout).toBe('0\n1\n');
    await until('the output of the script is logged', async () => (await das(['logs', id])).stdout.includes('hello 1'));
  });
});

describe('das up --detach', () => {
  it('does not change the log of a running cluster', async () => {
    const { code, stderr } = await spawnDas(running, folder, '--home', running.home, 'up', '--detach');
    expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('a cluster already runs') });
    await expect(readFile(join(running.home, 'log/supervisor.log'))).rejects.toThrow('ENOENT');
  });
});
