// @tier release
/* The only node has one slot. No test measures a time: a call that waits for that slot would wait forever. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { pythonClusterForTests, pythons } from '../python/pytest.js';
import { until, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

const work = `
import { connect } from '@das-node/client';
export const double = (n) => 2 * n;
let inner;
export async function runInner(n) {
  return (await connect()).run((x) => 2 * x, [n]);
}
export async function callInner(n, depth) {
  inner ??= (await connect()).pool(new URL(import.meta.url));
  return 1 + (await (depth > 1 ? inner.run('callInner', n, depth - 1) : inner.run('double', n)));
}`;

const typescript = `
import { connect } from '@das-node/client';
const das = await connect();
const pool = das.pool(new URL('./work.js', import.meta.url));
const sandboxed = das.pool((n) => 2 * n, { sandbox: true, env: [] });
console.log(await pool.run('double', 1), await sandboxed.run(2), await pool.run('callInner', 3, 2));
await das.close();`;

const nestedJob = `
import { connect } from '@das-node/client';
const pool = (await connect()).pool(new URL('./work.js', import.meta.url));
console.log(await Promise.all([1, 2, 3].map((n) => pool.run('runInner', n))).then(String));`;

const nestedPythonJob = `
from das_node import Cluster

def run_inner(n):
    with Cluster() as inner:
        return list(inner.run('double.py', items=[n]).results())

with Cluster() as cluster:
    print(*(result for [result] in cluster.map(run_inner, [1, 2, 3])), sep=',')`;

const python = `
from das_node import Cluster

def double(n):
    return 2 * n

def call_inner(n, depth):
    with Cluster() as inner:
        return 1 + (inner.submit(call_inner, n, depth - 1) if depth > 1 else inner.submit(double, n)).result()

with Cluster() as cluster, Cluster(sandbox=True) as sandboxed:
    print(cluster.submit(double, 1).result(), *sandboxed.map(double, [2]), cluster.submit(call_inner, 3, 2).result())`;

/** The inner pool outlives the job for which it was opened, because the next job gets the same worker. */
const sharedWork = `
import { connect } from '@das-node/client';
let inner;
let calls = 0;
export async function callInner(url, token) {
  inner ??= (await connect({ url, token })).pool((n) => 2 * n, { sandbox: true, env: [] });
  return inner.run((calls += 1));
}`;

const sharedTypescript = `
import { connect } from '@das-node/client';
const das = await connect();
for (let job = 0; job < 2; job += 1) {
  const pool = das.pool(new URL('./shared-work.js', import.meta.url), { sandbox: true, env: [], network: true });
  console.log(await pool.run('callInner', process.env.DAS_URL, process.env.DAS_TOKEN));
  await pool.close();
}`;

const sandboxedPython = `
import os, sys
from das_node import Cluster

def call_inner(url, token):
    worker = sys.modules['das']
    if not hasattr(worker, 'inner'):
        worker.inner, worker.calls = Cluster(url, token=token, sandbox=True), 0
    worker.calls += 1
    return worker.inner.submit(lambda n: 2 * n, worker.calls).result()

with Cluster(sandbox=True, network=True) as cluster:
    for _ in range(2):
        print(cluster.submit(call_inner, os.environ['DAS_URL'], os.environ['DAS_TOKEN']).result())`;

/** Each worker of this module would open a cluster whose workers import it again. */
const endless = `
from das_node import Cluster

def double(n):
    return 2 * n

with Cluster() as cluster:
    print(cluster.submit(double, 1).exception())`;

const { getEnv } = pythonClusterForTests(pythons.debian, { nodes: 1, slots: 1 });
const project = new Project(createTestFolder());
const clients = [
  ['TypeScript', ['node', 'main.js']],
  ['Python', [pythons.debian, 'main.py']],
] as const;

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, {
    'work.js': work,
    'main.js': typescript,
    'main.py': python,
    'nested.js': nestedJob,
    'nested.py': nestedPythonJob,
    'double.py': 'def map(n): return 2 * n',
    'endless.py': endless,
    'shared-work.js': sharedWork,
    'shared.js': sharedTypescript,
    'sandboxed.py': sandboxedPython,
  });
});

/** Runs `act` while an item of a background job occupies the slot. */
async function runWhileBusy(act: () => Promise<void>): Promise<void> {
  const started = join(project.folder, 'started');
  const gate = join(project.folder, 'gate');
  for (const path of [started, gate]) rmSync(path, { force: true });
  const command = 'touch started; until [ -e gate ]; do sleep 0.05; done; : {}';
  const background = project.start(['das', 'run', '--range', '0:2', '--command', command], getEnv());
  try {
    await until('the background job has the slot', async () => existsSync(started));
    await act();
  } finally {
    writeFileSync(gate, '');
  }
  expect(await background.ended).toMatchObject({ code: 0 });
}

describe.each(clients)('a pool of the %s client', (_, words) => {
  const expectResults = async () => expect(await project.run([...words], getEnv())).toBe('2 4 8\n');

  it('runs its own calls and the calls of nested pools while a background job has all slots', () =>
    runWhileBusy(expectResults));
  it('lends its slot to the pools that its calls open', expectResults);
});

it.each([
  ['TypeScript', ['node', 'nested.js']],
  ['Python', [pythons.debian, 'nested.py']],
])('a call of the %s client also lends its slot to an ordinary job', async (_, words) => {
  expect(await project.run(words, getEnv())).toBe('2,4,6\n');
});

describe('a pool in a sandbox', () => {
  const expectResults = (words: readonly string[]) =>
    runWhileBusy(async () => expect(await project.run(words, getEnv())).toBe('2\n4\n'));

  it('borrows from each job that its shared JavaScript worker serves', () => expectResults(['node', 'shared.js']));
  it('borrows from the job of its Python worker', () => expectResults([pythons.debian, 'sandboxed.py']));
});

describe('a Python worker', () => {
  it('opens no cluster while it imports a module', async () => {
    const output = await project.run([pythons.debian, '-c', 'import endless'], getEnv());
    expect(output).toContain('a worker cannot create a Cluster while it imports a module');
  });
});
