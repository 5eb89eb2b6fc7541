// @tier release
import { type JobOptions, api } from '@das/contracts';
import { script, clusterForTests, parseLines } from '../support/harness.js';

const mib = 1024 * 1024;
const command = (text: string) => ({ language: 'command', filename: 'command', text });

describe('limits of a job', () => {
  const running = clusterForTests({ nodes: 2, slots: 2, env: { DAS_MEMORY_MB: '600' } });

  const readResults = async (id: string): Promise<unknown[]> => parseLines(await running.node(2).results(id));

  it('report the only item that kills its interpreter, and return the other 99,999 results', async () => {
    const text = 'import os\ndef map(x):\n    if x == 71717:\n        os.kill(os.getpid(), 9)\n    return x\n';
    const job = await running.runJob({
      code: script(text),
      input: { range: [0, 100_000] },
      tolerate: '1%',
      retries: 1,
    });
    expect(job).toMatchObject({
      state: 'succeeded',
      items: { committed: 99_999, failed: 1 },
    });
    const results = await readResults(job.id);
    expect(results[71_717]).toMatchObject({ $error: { item: 71_717, code: 'ITEM_CRASHED' } });
    expect(results.filter((value, n) => value === n)).toHaveLength(99_999);
    const { state, failure } = await running.runJob({
      code: script(text),
      input: { range: [71_000, 72_000] },
      retries: 0,
    });
    expect(state).toBe('failed');
    expect(failure).toMatchObject({
      item: 717,
      message: expect.stringContaining('item 718: the worker process was killed'),
    });
  });

  it('apply to commands and their child processes', async () => {
    const many = 'for n in 1 2 3 4 5 6; do head -c 90000000 /dev/zero | tail -n 1 >/dev/null & done; wait; kill -9 $$';
    const job = await running.runJob({
      code: command(`while read x; do if [ $x = 3 ]; then ${many}; fi; echo $x; done`),
      input: { range: [0, 8] },
      itemsPerPart: 8,
      tolerate: 1,
      retries: 0,
      limits: { memoryBytes: 128 * mib },
    });
    expect(job).toMatchObject({ state: 'succeeded', items: { committed: 7, failed: 1 } });
    expect((await readResults(job.id))[3]).toMatchObject({ $error: { item: 3 } });
  });

  it('drop printed lines that exceed them, and report the number of these lines', async () => {
    const text = 'def map(x):\n    for n in range(500): print("line", n)\n    return x\n';
    const limits = { logLinesPerSecond: 20, logBytes: 1_000 };
    const job = await running.runJob({ code: script(text), input: { range: [0, 1] }, limits });
    const logs = await running.node(2).text(api.getLogs, { job: job.id });
    expect(logs).toMatch(/… 4\d\d lines dropped: one attempt may print .*--limit log-rate/);
  });

  it('are refused if no node permits them, with the largest value that exists', async () => {
    const limits = { memoryBytes: 8_192 * mib };
    const problem = {
      code: 'NODE_NONE_FITS',
      field: 'limits.memoryBytes',
      hint: expect.stringContaining('--memory 600M'),
    };
    const refused = running.node(1).submit({ code: command('cat'), input: { items: [1] }, limits });
    await expect(refused).rejects.toMatchObject({ problem });
  });

  it('permit by default more temporary files than fit in memory', async () => {
    const text = 'read x; fallocate -l 1100M $TMPDIR/.large && rm $TMPDIR/.large && echo ok';
    const job = await running.runJob({ code: command(text), input: { items: [1] }, retries: 0 });
    expect(await readResults(job.id)).toEqual(['ok']);
  });

  it('retry an item with more slots if it was stopped for memory next to another one', async () => {
    // The first try of item 1 ends like a process that the kernel kills. An ordinary retry would start while item 0 still runs.
    const text = `import das, os, time
def map(x):
    if das.part == "map:1-2": os.kill(os.getpid(), 9)
    start = time.monotonic()
    time.sleep(2 * (1 - x))
    return [start, time.monotonic()]
`;
    const placement = { name: ['node-1'] };
    const job = await running.runJob({
      code: script(text),
      input: { range: [0, 2] },
      itemsPerPart: 1,
      retries: 1,
      placement,
    });
    const [first, second] = (await readResults(job.id)) as [number, number][];
    expect(second![0]).toBeGreaterThan(first![1]);
  });

  it('are rejected with the name of the field if they are out of range', async () => {
    const refused = running
      .node(1)
      .submit({ code: script('def map(x): return x\n'), input: { items: [1] }, limits: { memoryBytes: 5 } });
    await expect(refused).rejects.toMatchObject({ status: 400, problem: { field: 'limits.memoryBytes' } });
  });
});

describe('a node with 4 slots and 2 pretended GPUs', () => {
  const running = clusterForTests({ nodes: 1, slots: 4, env: { DAS_GPUS: '0,1', DAS_MEMORY_MB: '2000' } });
  const code = script(`import os, time
def map(x):
    start = time.monotonic()
    time.sleep(0.1)
    gpus = os.environ.get("CUDA_VISIBLE_DEVICES", "").split(",")
    return {"start": start, "end": time.monotonic(), "gpus": gpus, "threads": os.environ["MKL_NUM_THREADS"]}
`);
  type Span = { start: number; end: number; gpus: string[]; threads: string };

  async function run(items: number, options: JobOptions = {}): Promise<Span[]> {
    const job = await running.runJob({ code, input: { range: [0, items] }, itemsPerPart: 1, ...options });
    return parseLines<Span>(await running.node(1).results(job.id));
  }
  const listNeighbors = (span: Span, all: Span[]): Span[] =>
    all.filter((other) => other !== span && other.start < span.end && span.start < other.end);

  it('gives no GPU to two items at the same time', async () => {
    const spans = (await Promise.all([run(6, { gpus: 1 }), run(6, { gpus: 1 }), run(2, { gpus: 2 })])).flat();
    expect(new Set(spans.map(({ gpus }) => gpus.length))).toEqual(new Set([1, 2]));
    expect(new Set(spans.flatMap(({ gpus }) => gpus))).toEqual(new Set(['0', '1']));
    for (const gpu of ['0', '1']) {
      const users = spans.filter(({ gpus }) => gpus.includes(gpu));
      expect(users.flatMap((span) => listNeighbors(span, users))).toEqual([]);
    }
  });

  it.each([
    [{ cpus: 4 }, '4'],
    [{ limits: { memoryBytes: 1_600 * mib } }, '1'],
  ])('runs a job with %j alone, while jobs with one slot keep arriving', async (options, threads) => {
    let hasEnded = false;
    const narrow: Span[] = [];
    const arrivals = Array.from({ length: 3 }, async () => {
      while (!hasEnded) narrow.push(...(await run(4)));
    });
    const wide = await run(1, options).finally(() => (hasEnded = true));
    await Promise.all(arrivals);
    expect(wide).toMatchObject([{ threads }]);
    expect(listNeighbors(wide[0]!, narrow)).toEqual([]);
  });

  it('refuses a job that needs more, with the values that exist', async () => {
    const problem = { code: 'NODE_NONE_FITS', hint: expect.stringContaining('use --cpus 4 --gpus 2,') };
    await expect(run(1, { cpus: 5, gpus: 3 })).rejects.toMatchObject({ problem });
  });
});
