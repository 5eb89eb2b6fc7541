// @tier fast
// @also split mqtt
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type JobView, api } from '@das/contracts';
import { Gate, waitForHeldParts } from '../support/gate.js';
import { lines, repository, script, clusterForTests, shared, until, parseLines } from '../support/harness.js';
import { requestOverBus } from '../support/bus-requests.js';

const running = clusterForTests(shared.threeNodes);

const corpus = join(repository, 'examples/word-count/corpus');
const example = (path: string): string => readFileSync(join(repository, 'examples', path), 'utf8');

describe('a job in a cluster of three nodes', () => {
  it('has the same result bytes on every node', async () => {
    const job = await running.node(3).submit({
      code: script('def map(item):\n    return {"n": item, "text": "größer ✓"}\n'),
      input: { range: [5, 1_005] },
    });
    expect((await running.waitForEnd(job.id)).state).toBe('succeeded');
    const expected = lines(1_000, (index) => ({ n: index + 5, text: 'größer ✓' }));
    const [first, second, third] = await Promise.all([1, 2, 3].map((node) => running.node(node).results(job.id)));
    expect(parseLines(first!)).toEqual(parseLines(expected));
    expect(second).toBe(first);
    expect(third).toBe(first);
  });

  it('returns the results of 50,000 small items completely and in input order', async () => {
    const job = await running.node(2).upload(
      { code: script('def map(item):\n    return item["i"] + 1\n'), input: { format: 'ndjson' } },
      lines(50_000, (i) => ({ i })),
    );
    const view = await running.waitForEnd(job.id);
    expect(view).toMatchObject({
      state: 'succeeded',
      items: { total: 50_000, final: true, committed: 50_000, failed: 0 },
    });
    expect(await running.node(1).results(job.id)).toBe(lines(50_000, (i) => i + 1));
  });

  it('counts the words of the corpus like tr, sort and uniq', async () => {
    const files = readdirSync(corpus)
      .filter((file) => file.endsWith('.txt'))
      .sort();
    const input = files
      .map((name) => JSON.stringify({ name, text: readFileSync(join(corpus, name), 'utf8') }) + '\n')
      .join('');
    // The workers wait in the import of the script until every node has a part.
    using gate = new Gate();
    const code = script(`${example('word-count/word_count.py')}\nimport os, time\n${gate.wait}\n`);
    const submission = { code, input: { format: 'ndjson' }, itemsPerPart: 10, ...gate.options };
    const job = await running.node(1).upload(submission, input);
    for (const { name } of running.cluster.nodes) await waitForHeldParts(running.node(1), job.id, name);
    gate.open();
    expect((await running.waitForEnd(job.id)).state).toBe('succeeded');
    const counted = parseLines<{ key: string; value: number }>(await running.node(2).results(job.id));
    const sequential = execFileSync(
      'sh',
      [
        '-c',
        `cat ${corpus}/*.txt | LC_ALL=C tr -cs 'A-Za-z' '\\n' | LC_ALL=C tr 'A-Z' 'a-z' | grep . | LC_ALL=C sort | uniq -c`,
      ],
      { maxBuffer: 64 * 1024 * 1024 },
    ).toString();
    const mine = counted.map(({ key, value }) => `${String(value).padStart(7)} ${key}\n`).join('');
    expect(counted).not.toEqual([]);
    expect(mine).toBe(sequential);
    const nodes = new Set(
      (await running.node(1).parts(job.id)).flatMap((part) => part.attempts.map(({ node }) => node)),
    );
    expect(nodes.size).toBe(3);
  });

  it('can define split, map and gather', async () => {
    const text = [
      'def split(params):',
      '    for n in range(params["count"]):',
      '        yield {"n": n}',
      'def map(item, params):',
      '    return item["n"] * params["factor"]',
      'def gather(results):',
      '    assert len(results) == 5000',
      '    return {"sum": sum(results), "again": sum(results)}',
    ].join('\n');
    const job = await running.node(2).submit({ code: script(text), params: { count: 5_000, factor: 3 } });
    expect(await running.waitForEnd(job.id)).toMatchObject({
      state: 'succeeded',
      items: { total: 5_000, final: true },
    });
    const sum = (4_999 * 5_000 * 3) / 2;
    expect(JSON.parse(await running.node(3).results(job.id))).toEqual({ sum, again: sum });
  });

  it('can define only main(), and calls gather() even without results', async () => {
    const main = await running.runJob({
      code: script('def main(params):\n    yield from range(params["n"])\n'),
      params: { n: 3 },
    });
    expect(await running.node(2).results(main.id)).toBe('0\n1\n2\n');
    const empty = await running.node(1).upload(
      {
        code: script('def map(x):\n    return x\ndef gather(results):\n    return len(results)\n'),
        input: { format: 'ndjson' },
      },
      '',
    );
    expect((await running.waitForEnd(empty.id)).state).toBe('succeeded');
    expect(await running.node(1).results(empty.id)).toBe('0\n');
  });

  it('returns its results in the response to the submission with ?wait', async () => {
    const init = {
      method: 'POST',
      body: JSON.stringify({ code: script('def map(x):\n    return x\n'), input: { items: [1, 'two', null] } }),
      headers: { 'content-type': 'application/json', accept: 'application/x-ndjson' },
    };
    const response = await running.node(3).raw('/v1/jobs?wait=60s', init);
    expect(response.status).toBe(200);
    expect(await response.text()).toBe('1\n"two"\nnull\n');
  });

  it('can be submitted as plain JSON over the bus, and has the same results as over REST', async () => {
    const submission = { code: script('def map(x):\n    return {"x": x}\n'), input: { range: [0, 300] } };
    const job = (await requestOverBus(running, 'jobs.submit', submission)).json<JobView>();
    await running.waitForEnd(job.id);
    const reply = await requestOverBus(running, 'jobs.results', { job: job.id });
    expect(reply.text).toBe(await running.node(1).results(job.id));
    const unknown = await requestOverBus(running, 'jobs.get', { job: 'nope' });
    expect(unknown.json()).toMatchObject({ code: 'JOB_NOT_FOUND' });
  });

  it('stores printed lines as logs, and stores its events', async () => {
    const job = await running.runJob({
      code: script('def map(x):\n    print("hello", x)\n    return x\n'),
      input: { items: [7] },
    });
    const events = await running.node(2).text(api.followEvents, { job: job.id });
    const states = [...events.matchAll(/"state":"(\w+)"/g)].map(([, state]) => state);
    expect(states[0]).toBe('running');
    expect(states.at(-1)).toBe('succeeded');
    await until('the log has arrived', async () => {
      const log = await running.node(3).text(api.getLogs, { job: job.id });
      return log.includes('hello 7');
    });
  });

  it('runs on nodes that report each other, one leader, their health and the OpenAPI document', async () => {
    const nodes = await running.node(2).nodes();
    expect(nodes.map(({ name, state, slots }) => [name, state, slots]).sort()).toEqual([
      ['node-1', 'alive', 2],
      ['node-2', 'alive', 2],
      ['node-3', 'alive', 2],
    ]);
    expect(nodes.filter(({ leader }) => leader)).toHaveLength(1);
    expect((await running.node(1).leader()).leader).toBe((await running.node(3).leader()).leader);
    expect((await fetch(`${running.node(1).url}/health/ready`)).status).toBe(200);
    expect((await running.node(1).call(api.getOpenApi, {}))['openapi']).toMatch(/^3\./);
  });
});
