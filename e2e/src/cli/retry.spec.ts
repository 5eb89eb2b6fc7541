// @tier ci
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type JobView, api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDas } from '../support/command-line.js';
import { clusterForTests, lines, parseLines, script, shared, writeFiles } from '../support/harness.js';

const running = clusterForTests(shared.threeNodes);

const retry = (id: string, body: object = {}): Promise<JobView> =>
  running.node(1).call(api.retryJob, { job: id }, { upload: body });
const readResults = async ({ id }: JobView): Promise<string> =>
  running.node(1).results((await running.waitForEnd(id)).id);

// Each correction also changes the results, so they show which version has run an item.
describe('das retry', () => {
  it('calls map only for the failed items, and returns one complete result, also after a second retry', async () => {
    const folder = createTestFolder();
    await writeFiles(folder, {
      'first.py': 'def map(n):\n    assert n % 50 != 7\n    return [n, 1]\n',
      'second.py': 'def map(n):\n    assert n < 500\n    return [n, 2]\n',
      'third.py': 'def map(n):\n    return [n, 3]\n',
    });
    const first = await runDas(running, folder, 'run', 'first.py', '--range', '0:1000');
    const second = await runDas(running, folder, 'retry', readJobId(first), '--script', 'second.py');
    const third = await runDas(running, folder, 'retry', readJobId(second), '--script', 'third.py');
    expect({ first: first.code, second: second.code, third: third.code }).toEqual({ first: 1, second: 1, third: 0 });
    const findCorrection = (n: number): number => (n < 500 ? 2 : 3);
    expect(third.stdout).toBe(lines(1_000, (n) => [n, n % 50 === 7 ? findCorrection(n) : 1]));
  });

  // The items of the second script come from `split`, so no series compares them.
  it.each([
    ['a command', ['test -e "ready-{}" && echo {} >> effects && echo {}', ':::', '1', '2', '3']],
    ['a script with split', ['split.py']],
  ])('repeats no finished item of %s, however often it is typed for one job', async (_, words) => {
    const folder = createTestFolder();
    await writeFiles(folder, {
      'ready-1': '',
      'split.py': `def split(params): return [1, 2, 3]
def map(n):
    open(f'ready-{n}').close()
    with open('effects', 'a') as file: print(n, file=file)
    return n
`,
    });
    const job = readJobId(await runDas(running, folder, 'run', '--retries', '1', ...words));
    await writeFiles(folder, { 'ready-2': '' });
    expect(await runDas(running, folder, 'retry', job)).toMatchObject({ code: 1 });
    await writeFiles(folder, { 'ready-3': '' });
    const both = await Promise.all([1, 2].map(() => runDas(running, folder, 'retry', job)));
    const complete = { code: 0, stdout: '1\n2\n3\n' };
    expect([...both, await runDas(running, folder, 'retry', job)]).toMatchObject([complete, complete, complete]);
    expect(await readFile(join(folder, 'effects'), 'utf8')).toBe('1\n2\n3\n');
  });

  it('combines the pairs of both jobs if the script has reduce', async () => {
    const withReduce = (body: string) => script(`def map(n): ${body}\ndef reduce(key, values): return sum(values)\n`);
    const job = await running.runJob({
      code: withReduce('assert n != 7; yield "sum", 1'),
      input: { range: [0, 100] },
      retries: 0,
    });
    await expect(retry(job.id, { code: script('def map(n): return n') })).rejects.toMatchObject({
      status: 400,
      problem: { field: 'code' },
    });
    await expect(retry(job.id, { buckets: 1 })).rejects.toMatchObject({ status: 400, problem: { field: 'buckets' } });
    const fixed = await retry(job.id, { code: withReduce('yield "sum", 1000') });
    expect({ retryOf: fixed.retryOf, results: await readResults(fixed) }).toEqual({
      retryOf: job.id,
      results: '{"key":"sum","value":1099}\n',
    });
  });

  it('does not call map again if only gather failed', async () => {
    const code = script('def map(n): return 1\ndef gather(results): raise ValueError()\n');
    const job = await running.runJob({ code, input: { range: [0, 100] }, retries: 0 });
    const fixed = await retry(job.id, {
      code: script('def map(n): return 2\ndef gather(results): return sum(results)\n'),
    });
    expect(await readResults(fixed)).toBe('100\n');
    await expect(retry(fixed.id)).rejects.toMatchObject({ status: 409, problem: { code: 'RETRY_NOTHING' } });
  });
});

it('--resume runs only the new items of a larger input', async () => {
  const folder = createTestFolder();
  await writeFiles(folder, { 'mark.py': 'import os\ndef map(n):\n    return [n, os.urandom(8).hex()]\n' });
  const run = async (range: string) =>
    parseLines((await runDas(running, folder, 'run', 'mark.py', '--resume', '--range', range)).stdout);
  const kept = await run('1:4');
  expect(await run('0:5')).toEqual([[0, expect.any(String)], ...kept, [4, expect.any(String)]]);
});
