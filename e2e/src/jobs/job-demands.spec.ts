// @tier ci
// What a job can demand of its nodes.
import { chmod, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { clusterForTests, parseLines, script, shared, writeFiles } from '../support/harness.js';
import { createVenv } from '../support/venv.js';

const mib = 1024 * 1024;
const running = clusterForTests(shared.twoNodes);
const folder = createTestFolder();
// Scripts run as other users.
beforeAll(() => chmod(folder, 0o755));

const readResults = async (id: string): Promise<unknown[]> => parseLines(await running.node(2).results(id));

/** Runs a script for `count` items, each in its own part. Resolves with the results. */
async function run(text: string, count: number, options: object): Promise<unknown[]> {
  const job = await running.runJob({ code: script(text), input: { range: [0, count] }, itemsPerPart: 1, ...options });
  expect(job).toMatchObject({ state: 'succeeded' });
  return readResults(job.id);
}

describe('limits of a job', () => {
  it.each([
    [
      { memoryBytes: 128 * mib },
      'held = bytearray(400 << 20); __import__("signal").pause()',
      'item 8: needed more than 128 MiB of memory (limit of the job; raise --memory)',
    ],
    [{ itemOutputBytes: 5_000 }, 'return "x" * 6000', 'item 8: returned a result of more than 4.9 KiB'],
    [
      { scratchBytes: mib },
      'open("x", "wb").write(bytes(2 << 20)); __import__("time").sleep(600)',
      'item 8: its files needed more than 1 MiB',
    ],
  ])('fail only the item that exceeds them, with a readable message: %j', async (limits, act, message) => {
    const text = `def map(x):\n    if x == 7: ${act}\n    return x\n`;
    const job = await running
      .node(1)
      .submit({ code: script(text), input: { range: [0, 40] }, itemsPerPart: 20, tolerate: 1, retries: 1, limits });
    expect(job.limits).toEqual(limits);
    expect(await running.waitForEnd(job.id)).toMatchObject({ state: 'succeeded', items: { committed: 39, failed: 1 } });
    const results = await readResults(job.id);
    expect(results[7]).toMatchObject({
      $error: { item: 7, code: 'ITEM_LIMIT', message: expect.stringContaining(message) },
    });
    expect(results.filter((value, n) => value === n)).toHaveLength(39);
  });
});

it('runs a job only on the node that its placement names', async () => {
  const text = 'import das\ndef map(item): return das.node\n';
  for (const node of ['node-1', 'node-2'])
    expect(await run(text, 8, { placement: { name: [node] } })).toEqual(Array(8).fill(node));
});

it('runs a job with the interpreter and the packages of its virtual environment', async () => {
  const venv = await createVenv(join(folder, 'green'));
  const text = 'import colours, sys\ndef map(item): return [colours.NAME, sys.prefix]\n';
  expect(await run(text, 1, { venv })).toEqual([['green', venv]]);
});

it('gives a job only the folders of the node that it requests', async () => {
  await writeFiles(folder, { 'in/a': 'found' });
  const text = `import shutil\ndef map(item): shutil.copyfile("${folder}/in/a", "${folder}/out/a")\n`;
  const read = [join(folder, 'in')];
  const write = [join(folder, 'out')];
  const errors = [{ $error: { message: expect.stringContaining(`${folder}/in/a`) } }];
  expect(await run(text, 1, { write, retries: 0, tolerate: 1 })).toMatchObject(errors);
  await run(text, 1, { read, write });
  expect(await readFile(join(folder, 'out/a'), 'utf8')).toBe('found');
});

it.each([
  [{ cpus: 5 }, { code: 'NODE_NONE_FITS', hint: expect.stringContaining('--cpus 2') }],
  [{ placement: { gpu: ['yes'] } }, { code: 'NODE_NONE_FITS', detail: expect.stringContaining('no node has gpu=yes') }],
  [{ python: '3.1' }, { code: 'PYTHON_UNAVAILABLE', field: 'python' }],
])('refuses a job with %j, which no node offers', async (options, problem) => {
  await expect(run('def map(item): return item', 1, options)).rejects.toMatchObject({ problem });
});
