// @tier ci
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { requestOverBus } from '../support/bus-requests.js';
import { type Ended, readJobId, runDasWith } from '../support/command-line.js';
import { clusterForTests, shared, parseLines, script, writeFiles } from '../support/harness.js';
import { startPipedRun } from '../support/piped-run.js';

const folder = createTestFolder();
const running = clusterForTests(shared.twoNodes);

const text = 'def map(item):\n    if item == "bad": raise ValueError(item)\n    return item * 2\n';
const reduceText = 'def map(item): yield item, 1\ndef reduce(key, values): return sum(values)\n';
beforeAll(() => writeFiles(folder, { 'job.py': text, 'count.py': reduceText }));

const startRun = (words: readonly string[]) => startPipedRun(running, folder, words);
const readOutcome = async (ended: Ended) => [ended.code, (await running.waitForEnd(readJobId(ended))).state];

it('unordered results are complete and unique, and continue from a cursor on another node and over NATS', async () => {
  const items = ['a', 'bad', 'x'.repeat(900_000), 'b', 'c'];
  const { id: job } = await running.node(1).submit({ code: script(text), input: { open: {} } });
  const follow = async (node: number, after?: string) =>
    parseLines<{ item?: number; cursor?: string }>(
      await (await running.node(node).open(api.followResults, { job, unordered: true, after })).text(),
    );
  const live = follow(1);
  for (const [from, item] of items.entries())
    await running.node(2).raw(`/v1/jobs/${job}/items?from=${from}`, { method: 'POST', body: JSON.stringify(item) });
  await running.node(2).call(api.sealJob, { job, items: items.length });
  const all = await live;
  const toItems = (found: typeof all) => found.filter(({ item }) => item !== undefined);
  expect(toItems(all).sort((a, b) => a.item! - b.item!)).toEqual(
    items.map((value, item) =>
      value === 'bad'
        ? {
            item,
            error: { code: 'ITEM_RAISED', message: 'ValueError: bad', traceback: expect.stringContaining('line 2') },
          }
        : { item, value: value + value },
    ),
  );
  expect(all.at(-1)).toEqual({ end: { state: 'succeeded' } });
  for (const [at, { cursor }] of all.entries())
    if (cursor !== undefined) expect(toItems(await follow(2, cursor))).toEqual(toItems(all.slice(at)));
  let pages = '';
  let headers = {} as Record<string, string | undefined>;
  while (headers['das-end'] === undefined) {
    const reply = await requestOverBus(running, 'jobs.follow', { job, after: headers['das-next'] });
    pages = pages + reply.text;
    headers = reply.headers;
  }
  expect(parseLines(pages)).toEqual([...toItems(all), all.at(-1)]);
});

describe('a pipe with --follow', () => {
  it('gives the result of each line at once, reports failures at once, and fails at its end', async () => {
    const { child, send, ended } = startRun(['job.py', '--follow', '--retries', '1']);
    await send('1\n', 'stdout', '"11"\n');
    await send('bad\n', 'stderr', 'item 2 failed: ValueError: bad');
    child.stdin.end('z');
    expect(await ended).toMatchObject({ code: 1, stdout: expect.stringMatching(/^"11"\n\{"\$error".*\n"zz"\n$/) });
  });

  it.each([
    ['job.py --unordered --format ndjson', '21\n', 0, '{"item":0,"value":42}\n'],
    ['job.py --follow --format ndjson', '1\n{\n3\n', 2, '2\n'],
    ['--command cat --follow --format csv --with-items', 'a,b\nx,y\n', 0, expect.stringContaining('"a":"x"')],
    ['count.py --follow', 'a\na\n', 0, '{"key":"a","value":2}\n'],
  ])('works with %s', async (words, input, code, stdout: unknown) => {
    expect(await runDasWith(running, folder, ['run', ...words.split(' ')], { input })).toMatchObject({ code, stdout });
  });

  it('is cancelled if the output is closed', async () => {
    const { child, send, ended } = startRun(['--command', 'cat', '--follow']);
    await send('y\n', 'stdout', 'y\n');
    child.stdout.destroy();
    child.stdin.write('y\n');
    expect(await readOutcome(await ended)).toEqual([141, 'cancelled']);
  });

  it('is cancelled by Ctrl-C', async () => {
    const { child, send, ended } = startRun(['job.py', '--follow']);
    await send('y\n', 'stdout', 'yy');
    child.kill('SIGINT');
    expect(await readOutcome(await ended)).toEqual([130, 'cancelled']);
  });
});
