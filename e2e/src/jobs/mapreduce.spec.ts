// @tier release
import { api } from '@das/contracts';
import { Gate } from '../support/gate.js';
import { lines, script, clusterForTests, shared, parseLines, until } from '../support/harness.js';

/**
 * Tests the requirements of the MapReduce lab of MIT 6.5840:
 * - The output is the same as in a sequential run, even after crashes.
 * - Map parts run in parallel, and so do reduce parts.
 * - Without a failure, no part runs twice.
 * - No client sees a job as succeeded before it has ended.
 */
const running = clusterForTests(shared.threeNodes);

interface Document {
  readonly name: string;
  readonly text: string;
}

/** Generates the same texts in every run. They use a small vocabulary, in which the first words are more frequent. */
function documents(count: number, words: number): Document[] {
  let state = 20_261_122;
  const random = (): number => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  return Array.from({ length: count }, (_, index) => ({
    name: `text-${String(index).padStart(2, '0')}`,
    text: Array.from({ length: words }, () => `w${Math.floor(random() ** 2 * 150)}`).join(' '),
  }));
}
const corpus = documents(24, 300);

interface Pair {
  readonly key: unknown;
  readonly value: unknown;
}

/**
 * Returns the expected result, which is computed sequentially. The order is the same as in the cluster, because `sort` compares ASCII
 * letters and digits by their code points.
 */
function sequential(reduce: (values: Document[]) => unknown): Pair[] {
  const found = new Map<string, Document[]>();
  for (const document of corpus) {
    for (const word of document.text.split(' ')) found.set(word, [...(found.get(word) ?? []), document]);
  }
  return [...found.keys()].sort().map((key) => ({ key, value: reduce(found.get(key)!) }));
}

/**
 * Python code that makes some workers exit and others exceed their timeout. The choice depends only on the part and the attempt, so that a
 * failed run can be repeated.
 */
const trouble = `
import das, os, random, time
def trouble(what, share):
    dice = random.Random(f"{das.part} {das.attempt} {what}").random()
    if das.part == "map:0-2" and what == "text-01" or dice < share:
        os._exit(1)
    if dice < share * 1.5:
        time.sleep(3600)
`;
const quietPhase = 'def trouble(what, share):\n    pass\n';

const wordCount = `
def map(item):
    trouble(item["name"], 0.2)
    print("mapped", item["name"])
    for word in item["text"].split():
        yield word, 1
def reduce(key, values):
    trouble(key, 0.01)
    print("reduced", key)
    return sum(values)
`;
const counted = sequential((found) => found.length);

async function submitJob(text: string, more: object): Promise<string> {
  const input = lines(corpus.length, (index) => corpus[index]);
  return (await running.node(1).upload({ code: script(text), input: { format: 'ndjson' }, ...more }, input)).id;
}

/**
 * Options of a job with many small parts and buckets, so that `trouble` stops many attempts. The number of retries is high enough for all
 * of these failures.
 */
const harsh = { itemsPerPart: 2, buckets: 6, retries: 100, timeoutMs: 1_000 };

describe('a job whose workers crash and stall', () => {
  it('returns the result of a sequential run', async () => {
    const id = await submitJob(trouble + wordCount, harsh);
    expect((await running.waitForEnd(id)).failure).toBeUndefined();
    expect(parseLines<Pair>(await running.node(2).results(id))).toEqual(counted);
    const again = (await running.node(1).parts(id)).filter(({ part }) => part.includes('~'));
    expect(again.map(({ part }) => part)).toContain('map:1-2~1');
    expect(again.length).toBeGreaterThan(3);
  });
});

describe('a job without a failure', () => {
  it('runs each part once', async () => {
    const id = await submitJob(quietPhase + wordCount, { itemsPerPart: 2, buckets: 6, speculativeAttempts: false });
    expect((await running.waitForEnd(id)).state).toBe('succeeded');
    expect(parseLines<Pair>(await running.node(3).results(id))).toEqual(counted);
    const parts = await running.node(1).parts(id);
    expect(parts.map(({ attempts }) => attempts.length)).toEqual(parts.map(() => 1));
    const printed = await running.node(2).text(api.getLogs, { job: id });
    const ran = printed
      .trimEnd()
      .split('\n')
      .map((line) => line.replace(/^\[.*?\] /, ''));
    const once = [...corpus.map(({ name }) => `mapped ${name}`), ...counted.map(({ key }) => `reduced ${String(key)}`)];
    expect(ran.sort()).toEqual(once.sort());
  });

  it('runs map parts in parallel on several nodes, and then reduce parts in the same way', async () => {
    using maps = new Gate();
    using reduces = new Gate();
    const text = `
import das, os, time
def map(item):
    print("map on", das.node, flush=True)
    ${maps.wait}
    yield item, time.time()
def reduce(key, values):
    began = time.time()
    print("reduce on", das.node, flush=True)
    ${reduces.wait}
    return [values[0], began]
`;
    const options = { itemsPerPart: 1, buckets: 6, read: [maps.folder, reduces.folder] };
    const { id } = await running.node(1).submit({ code: script(text), input: { range: [0, 6] }, ...options });
    for (const [stage, gate] of Object.entries({ map: maps, reduce: reduces })) {
      await until(`two nodes wait in ${stage}`, async () => {
        const logs = await running.node(1).text(api.getLogs, { job: id });
        return new Set(logs.match(new RegExp(`${stage} on \\S+`, 'g'))).size >= 2;
      });
      gate.open();
    }
    await running.waitForEnd(id);
    const times = parseLines<{ value: [mapEnded: number, reduceBegan: number] }>(await running.node(1).results(id));
    expect(times).toHaveLength(6);
    const lastMap = Math.max(...times.map(({ value }) => value[0]));
    expect(Math.min(...times.map(({ value }) => value[1]))).toBeGreaterThan(lastMap);
  });
});

it('no node reports a job as succeeded before its results are complete', async () => {
  using gate = new Gate();
  const text = `
import os, time
def map(item):
    if item == 17:
        ${gate.wait}
    return [item, time.time()]
`;
  const submission = { code: script(text), input: { range: [0, 40] }, itemsPerPart: 1, ...gate.options };
  const job = await running.node(1).submit(submission);
  await until('only item 17 is missing', async () => (await running.node(1).view(job.id)).items.committed === 39);
  const early = new Set<string>();
  for (let done = 0; done < 3;) {
    done = 0;
    for (const node of [1, 2, 3]) {
      const rest = running.node(node);
      const view = await rest.view(job.id);
      const answer = await rest.raw(`/v1/jobs/${job.id}/results`);
      const body = await answer.text();
      if (view.state === 'succeeded') done += 1;
      if (view.state === 'succeeded' || answer.ok)
        expect({ status: answer.status, bodyLength: body.split('\n').length }).toEqual({ status: 200, bodyLength: 41 });
      else early.add(String(answer.status));
    }
    gate.open();
  }
  expect([...early]).toEqual(['409']);
  const results = parseLines<Pair>(await running.node(3).results(job.id)) as unknown as Array<[number, number]>;
  expect(results.map(([item]) => item)).toEqual(Array.from({ length: 40 }, (_, item) => item));
  const finished = Date.parse((await running.node(2).view(job.id)).finishedAt!);
  expect(finished / 1_000).toBeGreaterThan(Math.max(...results.map(([, at]) => at)) - 0.001);
});
