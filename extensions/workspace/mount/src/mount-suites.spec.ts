// @tier release
// @needs system-python
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { needs } from '@das/testing/run';
import { MountBench, connect, python } from './testing/mount-bench.js';

needs('fuse', 'mount', 'cpython-tests', 'stress-ng');

const args = ['-IBc', readFileSync(join(__dirname, 'testing/foreign_suites.py'), 'utf8')];
const user = { uid: 65_534, gid: 65_534 };
const timeoutMs = 900_000;

let bench: MountBench;

function toAsk(channel: Duplex): (name: string) => Promise<unknown> {
  const send = connect(channel, channel);
  return async (name) => JSON.parse((await send(name))[0]!.slice(1)) as unknown;
}

/** Returns the outcome of each test of a suite, for an ordinary user in a real folder. */
async function runLocally(suite: string): Promise<Map<string, unknown>> {
  const cwd = mkdtempSync(join(bench.root, 'real-'));
  chownSync(cwd, user.uid, user.gid);
  const env = { PATH: '/usr/bin:/bin' };
  const child = spawn(python, args, { ...user, cwd, env, stdio: ['ignore', 'ignore', 'ignore', 'pipe'] });
  const ask = toAsk(child.stdio[3] as Duplex);
  const outcomes = new Map<string, unknown>();
  for (const name of (await ask(suite)) as string[]) outcomes.set(name, await ask(name));
  child.kill();
  await once(child, 'close');
  return outcomes;
}

/** Runs each test as a part, and returns the outcomes of those that stay on the remote worker. */
async function runRemotely(suite: string): Promise<Map<string, unknown>> {
  const accounts = { passwd: readFileSync('/etc/passwd', 'utf8'), group: readFileSync('/etc/group', 'utf8') };
  const worker = await bench.launch({ file: python, args }, { settings: { ...bench.settings, ...user, accounts } });
  for (const stream of [worker.stdout, worker.stderr]) stream.resume();
  const ask = toAsk(worker.channel);
  const outcomes = new Map<string, unknown>();
  for (const name of (await ask(suite)) as string[]) {
    await worker.mount.beginPart();
    const outcome = await ask(name);
    await worker.mount.endPart();
    if (bench.source.fallbacks.splice(0).length === 0) outcomes.set(name, outcome);
  }
  return outcomes;
}

beforeEach(() => {
  bench = new MountBench('ordinary');
});
afterEach(() => bench.close());

it.each([
  ['CPython', 700],
  ['stress-ng', 12],
])(
  'each test of %s has the same outcome as locally, or falls back',
  async (suite, passedMin) => {
    const local = await runLocally(suite);
    const remoteOutcomes = [...(await runRemotely(suite))];
    const rows = remoteOutcomes.map(([name, outcome]) => ({ name, outcome, expected: local.get(name) }));
    expect(rows.filter(({ outcome, expected }) => outcome !== expected)).toEqual([]);
    // A mount that refuses everything must not pass.
    expect(rows.filter(({ outcome }) => outcome === 'passed').length).toBeGreaterThan(passedMin);
  },
  timeoutMs,
);
