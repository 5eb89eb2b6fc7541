// @tier release
import { createTestFolder } from '@das/testing/folder';
import { Project } from '../../client/project.js';
import { pythonClusterForTests, pythons, runChecked } from '../../python/pytest.js';
import { writeFiles } from '../../support/harness.js';
import { type Effects, counterForTests } from './counter.js';
import { javascriptEffect, pythonEffect } from './programs.js';

const { getEnv } = pythonClusterForTests(pythons.debian, { nodes: 1 });
const counter = counterForTests();
const project = new Project(createTestFolder());
const range = (count: number): number[] => Array.from({ length: count }, (_, item) => item);
const crashAt = (crashing: number): Effects =>
  counter.open((item) => ({ end: item === crashing ? 'crash' : 'return' }));
/** The outcomes of the items, if only one fails. */
const failOnly = (count: number, failed: number) => range(count).map((item) => (item === failed ? null : item * 2));

const work = `import { isRepeat } from '@das-node/client';
${javascriptEffect}
export default ([url, item]) => effect(url, item, isRepeat());`;

const main = `import { connect } from '@das-node/client';
const [url, count, options] = process.argv.slice(2);
const das = await connect();
const module = new URL('./work.js', import.meta.url);
const items = Array.from({ length: Number(count) }, (_, item) => [url, item]);
const pool = das.pool(module, JSON.parse(options));
console.log(JSON.stringify(await Promise.all(items.map((item) => pool.run('default', item).catch(() => null)))));`;

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, { 'work.js': work, 'main.js': main });
});

describe.each([{}, { sandbox: true, network: true }])('a pool with %j', (mode) => {
  const run = async ({ url }: Effects, count: number, options = {}): Promise<unknown> =>
    JSON.parse(
      await project.run(['node', 'main.js', url, `${count}`, JSON.stringify({ ...mode, ...options })], getEnv()),
    );

  it('does not repeat a call whose worker is killed', async () => {
    const effects = crashAt(3);
    expect(await run(effects, 8)).toEqual(failOnly(8, 3));
    expect(effects.total).toEqual(8);
  });

  it.each(['hang', 'spin'] as const)('does not repeat a call after its timeout: %s', async (end) => {
    const effects = counter.open(() => ({ end }));
    expect(await run(effects, 1, { timeoutMs: 1_000 })).toEqual([null]);
    expect(effects.listAbove(1)).toEqual([]);
  });

  it('tells a retry that it is a repeat', async () => {
    const effects = counter.open((_, earlier) => ({ end: earlier === 0 ? 'crash' : 'return' }));
    expect(await run(effects, 1, { retries: 1 })).toEqual([0]);
    expect(effects.runs.get(0)).toEqual([false, true]);
  });
});

describe('the Python client', () => {
  async function run({ url }: Effects, outcomes: string): Promise<unknown> {
    const program = `import json, das_node\n${pythonEffect}
call = lambda item: effect(${JSON.stringify(url)}, item, das_node.worker.is_repeat())
with das_node.Cluster() as cluster: print(json.dumps([one if isinstance(one, int) else None for one in ${outcomes}]))`;
    return JSON.parse(await runChecked([pythons.debian, '-c', program], project.folder, getEnv()));
  }

  it('runs each call once if one kills its worker', async () => {
    const effects = crashAt(3);
    const outcomes = '[f.exception() or f.result() for f in [cluster.submit(call, n) for n in range(8)]]';
    expect(await run(effects, outcomes)).toEqual(failOnly(8, 3));
    expect(effects.total).toEqual(8);
  });

  it('keeps the finished calls of a chunk whose worker is killed', async () => {
    const effects = crashAt(700);
    expect(await run(effects, "cluster.map(call, range(1000), errors='return')")).toEqual(failOnly(1000, 700));
    expect(effects.total).toEqual(1000);
  });
});
