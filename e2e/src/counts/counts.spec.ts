// @tier ci
// The gate of counts (ADR 34). Times vary too much for a test, so it counts the work that causes them.
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { api, partIdSchema } from '@das/contracts';
import { needs } from '@das/testing/run';
import { startProcess } from '../support/command-line.js';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, dasProgram, script, until } from '../support/harness.js';
import { pythons, runChecked, sdk } from '../python/pytest.js';
import { atMost, exactly, expectCounts, roughly } from './gate.js';
import { countCalls, divideByParts, divideBySeconds, nodeProbe, apiBytes } from './node-counts.js';
import { countService } from './service-counts.js';

needs('numpy');

const parts = 100;
const idleMs = 8_000;

const running = clusterForTests({
  nodes: 1,
  slots: 1,
  split: false,
  env: { DAS_NODE_PROGRAM: nodeProbe, DAS_PYTHON: pythons.debian },
});

const getEnv = (): NodeJS.ProcessEnv => ({ PATH: process.env['PATH'], HOME: running.userFolder });

/** Runs `das run echo ::: a`, and returns what the command has done. */
async function countCommand(): Promise<Record<'chunks' | 'bytes' | 'requests' | 'fileCalls', number>> {
  const folder = join(running.home, 'work');
  const file = join(running.home, 'command-counts.json');
  await mkdir(folder, { recursive: true });
  const das = [process.execPath, '--require', join(__dirname, 'command-probe.cjs'), dasProgram];
  const env = { ...getEnv(), DAS_HOME: running.home, COUNTS_FILE: file };
  const ended = await startProcess([...das, 'run', 'echo', ':::', 'a'], folder, env).ended;
  expect(ended).toMatchObject({ code: 0, stdout: 'a\n' });
  return JSON.parse(await readFile(file, 'utf8')) as ReturnType<typeof countCommand>;
}

async function countIdleCalls(): Promise<ReturnType<typeof divideBySeconds>> {
  const end = performance.now() + idleMs;
  const wait = () => until('the period has ended', async () => performance.now() > end);
  return divideBySeconds(await countCalls(running, wait));
}

it('an idle second costs no more than recorded', async () => {
  // The start of the node or a stall can add calls, but it does not meet both periods.
  const first = await countIdleCalls();
  const second = await countIdleCalls();
  const least = Object.entries(first).map(([kind, count]) => [
    kind,
    count.min < second[kind]!.min ? count : second[kind],
  ]);
  expectCounts('an idle second', Object.fromEntries(least));
});

it('a part costs the recorded calls', async () => {
  const job = { code: script('def map(n):\n    return n\n'), input: { range: [0, parts] }, itemsPerPart: 1 };
  const calls = await countCalls(running, async () => {
    const { id } = await running.node(1).submit(job);
    await running.node(1).text(api.followEvents, { job: id });
    expect(await running.node(1).view(id)).toMatchObject({ state: 'succeeded' });
  });
  expectCounts('a part of one item', divideByParts(calls, parts));
});

it('a small job that shares workers costs the recorded calls', async () => {
  const items = Array.from({ length: 10 }, (_, n) => n);
  const upload = { code: script('def map(n):\n    return n\n'), input: { items }, shareWorkers: true };
  const runJob = async (): Promise<void> => {
    const response = await running.node(1).open(api.submitJob, { wait: '60s', results: true }, { upload });
    expect(await response.text()).toBe(`${items.join('\n')}\n`);
  };
  // The first job starts the worker, and gives the leader the time per item.
  await runJob();
  const calls = await countCalls(running, async () => {
    for (let count = 0; count < parts; count += 1) await runJob();
  });
  expectCounts('a job of 10 items that shares workers', divideByParts(calls, parts));
});

it.each([
  ['a job of `pool.submit` with one item', 1, /./],
  // The commits of these jobs form groups by their timing.
  ['the start of 25 such jobs', 25, /HTTP|free-slots|WITH objects/],
])('%s costs the recorded calls', async (scenario, size, counted) => {
  const job = {
    code: script('def map(n):\n    return n\n'),
    input: { items: [1] },
    shareWorkers: true,
    itemsPerSlot: 50,
  };
  const runBatch = async (): Promise<void> => {
    const lines = Array.from({ length: size }, () => JSON.stringify({ ...job, idempotencyKey: randomUUID() }));
    const response = await running.node(1).open(api.submitJobs, { waitMs: 60_000 }, { upload: lines.join('\n') });
    expect((await response.text()).match(/"result":"1\\n"/g)).toHaveLength(size);
  };
  await runBatch();
  const calls = await countCalls(running, async () => {
    for (let count = 0; count < parts; count += 1) await runBatch();
  });
  const counts = Object.entries(divideByParts(calls, parts)).filter(([name]) => counted.test(name));
  expectCounts(scenario, Object.fromEntries(counts));
});

it.each([
  ['the files of one remote part', 1],
  ['the files of 64 remote parts at once', 64],
])('%s cost the recorded calls', async (scenario, size) => {
  const { id } = await running
    .node(1)
    .submit({ code: script('def map(n):\n    return n\n'), input: { range: [0, 1] } });
  await running.node(1).text(api.followEvents, { job: id });
  const attempts = Array.from({ length: size }, (_, at) => ({
    generation: 1,
    part: partIdSchema.parse(`map:${at}-${at + 1}`),
    attempt: 1,
  }));
  // One question of the service causes these statements.
  const calls = await countCalls(running, async () => {
    for (let count = 0; count < parts; count += 1)
      await running.node(1).text(api.findAttemptNodes, { job: id, attempts });
  });
  const ofService = await countService(size).finally(() => jest.restoreAllMocks());
  expectCounts(scenario, { ...divideByParts(calls, parts), ...ofService });
});

/** Returns the calls of the node while a Python program runs. */
function countProgram(program: string): ReturnType<typeof countCalls> {
  const { urls, token } = running.cluster;
  const PATH = addDasToPath(running.userFolder!);
  const env = { ...getEnv(), PATH, DAS_URL: urls[0], DAS_TOKEN: token, PYTHONPATH: join(sdk, 'src') };
  return countCalls(running, () => runChecked([pythons.debian, '-B', '-c', program], running.userFolder!, env));
}

it.each([
  ['a Python call', 'pool.submit(abs, -n).result() == n'],
  ['a Python map of 10 calls', 'sum(pool.map(abs, [-n] * 10)) == 10 * n'],
])('%s costs the recorded calls', async (scenario, check) => {
  const program = `import das_node
with das_node.Executor() as pool:
    assert all(${check} for n in range(${parts}))`;
  expectCounts(scenario, divideByParts(await countProgram(program), parts));
});

it('the arrays of Python calls bypass the cluster in both directions', async () => {
  const program = `import das_node, numpy
tables = [(numpy.full(25_000, n), numpy.arange(5_000)) for n in range(${parts})]
with das_node.Executor() as pool:
    assert [array[0] for array in pool.map(lambda table: table[0].repeat(6), tables)] == list(range(${parts}))`;
  const { counts } = await countProgram(program);
  expectCounts('a Python call with 240 kB of arrays and a result of 1.2 MB', {
    'kB of HTTP': atMost(Math.ceil((counts[apiBytes] ?? 0) / parts / 1_000)),
  });
});

it('`das run echo ::: a` loads and sends what is recorded', async () => {
  // A stall can add requests and the code for a slow job, but it does not meet both runs.
  const runs = [await countCommand(), await countCommand()];
  const findLeast = (name: 'chunks' | 'bytes' | 'requests'): number => Math.min(...runs.map((run) => run[name]));
  expectCounts('das run echo ::: a', {
    chunks: roughly(findLeast('chunks')),
    'kB of code': roughly(findLeast('bytes') / 1_000),
    'HTTP request': exactly(findLeast('requests')),
  });
});

it('`das run` makes no file call for each old note', async () => {
  const notes = 1_000;
  const before = await countCommand();
  const folder = join(running.userFolder!, '.local/state/das/workspaces/ended');
  const files = Array.from({ length: notes }, () => join(folder, randomBytes(32).toString('hex')));
  for (const file of files) await writeFile(file, '{}');
  const after = await countCommand().finally(() => Promise.all(files.map((file) => rm(file, { force: true }))));
  expect(after.fileCalls - before.fileCalls).toBeLessThan(notes / 10);
});
