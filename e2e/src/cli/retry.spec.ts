// @tier ci
import { type JobView, api } from '@das/contracts';
import { script, clusterForTests, shared } from '../support/harness.js';

const running = clusterForTests(shared.threeNodes);

const retry = (id: string, body: object = {}): Promise<JobView> =>
  running.node(1).call(api.retryJob, { job: id }, { upload: body });
const countCalls = async (id: string): Promise<number> =>
  (await running.node(1).text(api.getLogs, { job: id })).split('\n').filter((line) => line.endsWith('called')).length;
const isBad = 'if n % 100 in (7, 50, 93):\n        raise ValueError("no")\n    ';
const square = (before = '', after = '') => script(`def map(n):\n    ${before}return n * n\n${after}`);
const called = 'print("called")\n    ';
const squares = (count: number): string => Array.from({ length: count }, (_, n) => `${n * n}\n`).join('');

describe('das retry', () => {
  it('calls map only for the failed items, and returns one complete result, also after a second retry', async () => {
    const job = await running.runJob({ code: square(isBad), input: { range: [0, 10_000] }, retries: 0 });
    expect(job).toMatchObject({ state: 'failed', items: { failed: 300 } });
    const half = await retry(job.id, { code: square('if n >= 5000 and n % 100 == 7:\n        1 / 0\n    ') });
    expect(half.retryOf).toBe(job.id);
    expect(await running.waitForEnd(half.id)).toMatchObject({ state: 'failed', items: { failed: 50 } });
    const fixed = await retry(half.id, { code: square(called) });
    expect(await running.waitForEnd(fixed.id, 2)).toMatchObject({ state: 'succeeded', items: { committed: 10_000 } });
    expect(await running.node(3).results(fixed.id)).toBe(squares(10_000));
    expect(await countCalls(fixed.id)).toBe(50);
    await expect(retry(fixed.id)).rejects.toMatchObject({ status: 409, problem: { code: 'RETRY_NOTHING' } });
  });

  it('combines the pairs of both jobs if the script has reduce', async () => {
    const text = (before: string) =>
      `def map(n):\n    ${before}yield n % 3, n\ndef reduce(key, values):\n    return sum(values)\n`;
    const job = await running.runJob({ code: script(text(isBad)), input: { range: [0, 999] }, retries: 0 });
    await expect(retry(job.id, { code: square() })).rejects.toMatchObject({ status: 400, problem: { field: 'code' } });
    await expect(retry(job.id, { buckets: 1 })).rejects.toMatchObject({ status: 400, problem: { field: 'buckets' } });
    const fixed = await retry(job.id, { code: script(text(called)) });
    await running.waitForEnd(fixed.id);
    expect(await running.node(2).results(fixed.id)).toBe(
      '{"key":0,"value":165834}\n{"key":1,"value":166167}\n{"key":2,"value":166500}\n',
    );
    expect(await countCalls(fixed.id)).toBe(30);
  });

  it('does not call map again if only gather failed', async () => {
    const input = { input: { range: [0, 1_000] }, retries: 0 };
    const job = await running.runJob({
      code: square('', 'def gather(results):\n    raise ValueError("no")\n'),
      ...input,
    });
    expect(job.state).toBe('failed');
    const fixed = await retry(job.id, { code: square(called, 'def gather(results):\n    return len(results)\n') });
    await running.waitForEnd(fixed.id);
    expect([await running.node(1).results(fixed.id), await countCalls(fixed.id)]).toEqual(['1000\n', 0]);
  });
});
