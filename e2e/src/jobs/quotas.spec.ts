// @tier ci
import { api } from '@das/contracts';
import { clusterForTests, shared, until, waitForEnd } from '../support/harness.js';
import { getRejection } from '../support/rest.js';
import { countBusiestSecond, countOverlap, readRuns, readWaiting, scripts, submit } from './quotas.js';

const running = clusterForTests(shared.twoNodes);

let keys = 0;
const createKey = (): string => `quota-${process.pid}-${(keys += 1)}`;
/** Submits jobs with these numbers of items to both nodes in turn. */
const submitAll = (sizes: number[], options: object) =>
  Promise.all(sizes.map((items, no) => submit(running.node(1 + (no % 2)), items, options)));

describe.each([
  ['javascript', 1, true],
  ['javascript', 10, true],
  ['javascript', 10, false],
  ['python', 1, true],
  ['python', 10, true],
  ['asyncio', 10, true],
] as const)('jobs in %s with itemsPerSlot %i and shareWorkers %s', (name, itemsPerSlot, shareWorkers) => {
  const common = { code: scripts[name], itemsPerSlot, shareWorkers };

  it('share the rate of their quota', async () => {
    const jobs = await submitAll([1, 1, 1, 1, 14], { ...common, quotas: [{ key: createKey(), rate: '8/s' }] });
    const runs = await readRuns(running.node(1), jobs);
    expect(runs).toHaveLength(18);
    // A stall can delay the time stamp of an item that has started.
    expect(countBusiestSecond(runs)).toBeLessThanOrEqual(8 + 1);
  });

  it('share the concurrency of their quota', async () => {
    const concurrency = itemsPerSlot === 1 ? 1 : 3;
    const quotas = [{ key: createKey(), concurrency }];
    const runs = await readRuns(
      running.node(1),
      await submitAll([1, 1, 12], { ...common, quotas, params: { ms: 100 } }),
    );
    expect(countOverlap(runs)).toBeLessThanOrEqual(concurrency);
  });

  it('pause their tenant when an item asks for it, and use no retry', async () => {
    const options = {
      ...common,
      tenant: createKey(),
      perTenant: { concurrency: 1 },
      retries: 0,
      params: { pauses: 2 },
    };
    const runs = await readRuns(running.node(1), await submitAll([8], options));
    expect(Math.min(...runs.slice(2).map(({ start }) => start))).toBeGreaterThanOrEqual(runs[1]!.end + 2_000 - 1);
    expect(runs.map(({ attempt }) => attempt)).toEqual(Array(8).fill(1));
  });
});

it('starts no further item of a running part while another job has paused their quota', async () => {
  const rest = running.node(1);
  const quotas = [{ key: createKey() }];
  const long = await submit(rest, 120, { quotas, params: { ms: 50 }, itemsPerPart: 120 });
  const pausing = await submit(running.node(2), 2, { quotas, params: { pauses: 1 }, itemsPerPart: 2 });
  const [before] = await readRuns(rest, [pausing]);
  const runs = await readRuns(rest, [long]);
  // The request to stop travels for a moment, so only the end of the pause counts.
  const isInPause = ({ start }: { start: number }): boolean =>
    start > before!.end + 1_700 && start < before!.end + 2_000;
  expect(runs.filter(isInPause)).toEqual([]);
  expect(runs.map(({ attempt }) => attempt)).toEqual(Array(120).fill(1));
});

it('names the quota for which a job waits, and lists the jobs of a tenant', async () => {
  const rest = running.node(1);
  const options = { tenant: `${createKey()} "é" <b>`, perTenant: { rate: '1/h' } };
  await readRuns(rest, [await submit(rest, 1, options)]);
  const { id } = await submit(rest, 1, options);
  const waiting = await until('the job waits', async () => {
    const reason = await readWaiting(rest, id);
    return reason?.code === 'quota' && reason;
  });
  expect(waiting.text).toBe(`It waits for the quota of the tenant ${options.tenant}, which permits 1/h.`);
  const { jobs } = await rest.call(api.listJobs, { tenant: options.tenant });
  expect(jobs.map(({ state, openParts }) => `${state} ${openParts}`)).toEqual(['running 0', 'succeeded 0']);
  await rest.call(api.cancelJob, { job: id });
});

it('keeps the newer values of a quota when an old job is retried, unless the retry names others', async () => {
  const rest = running.node(1);
  const key = createKey();
  const old = await submit(rest, 1, { quotas: [{ key, rate: '1000/s' }] });
  await readRuns(rest, [old]);
  const waiting = await submit(rest, 1, { quotas: [{ key, rate: '1/h' }] });
  const retry = (changes: object) => rest.call(api.retryJob, { job: old.id }, { upload: { items: 'all', ...changes } });
  const inherited = await retry({});
  await until('the retry waits', async () => (await readWaiting(rest, inherited.id))?.text.endsWith('permits 1/h.'));
  expect(await readRuns(rest, [await retry({ quotas: [{ key, rate: '9/s' }] }), waiting, inherited])).toHaveLength(3);
});

describe('a delayed job', () => {
  it('does not start early, and its deadline counts from its start', async () => {
    const job = await submit(running.node(1), 1, { delayMs: 1_500, deadlineMs: 600_000 });
    const [run] = await readRuns(running.node(1), [job]);
    expect(Date.parse(job.startAt!)).toBe(Date.parse(job.createdAt) + 1_500);
    expect(Date.parse(job.deadlineAt!)).toBe(Date.parse(job.startAt!) + 600_000);
    expect(run!.start).toBeGreaterThanOrEqual(Date.parse(job.startAt!) - 1);
  });

  it('shows its start, can be moved until then, and passes it on to its retry', async () => {
    const rest = running.node(1);
    const startAt = new Date(Date.now() + 86_400_000).toISOString();
    const [moved, cancelled] = await submitAll([1, 1], { startAt });
    expect(await readWaiting(rest, moved!.id)).toMatchObject({ code: 'delay', text: `It starts at ${startAt}.` });
    await rest.call(api.setJobOptions, { job: moved!.id, delayMs: 0 });
    expect(await waitForEnd(rest, moved!.id)).toMatchObject({ state: 'succeeded' });
    expect(await rest.call(api.cancelJob, { job: cancelled!.id })).toMatchObject({ state: 'cancelled' });
    const retry = await rest.call(api.retryJob, { job: cancelled!.id }, { upload: {} });
    expect(await readWaiting(rest, retry.id)).toMatchObject({ code: 'delay', text: `It starts at ${startAt}.` });
    await rest.call(api.cancelJob, { job: retry.id });
    const atOnce = await rest.call(api.retryJob, { job: cancelled!.id }, { upload: { delayMs: 0 } });
    expect(await waitForEnd(rest, atOnce.id)).toMatchObject({ state: 'succeeded' });
  });
});

it.each([
  [{ delayMs: -1 }, 'delayMs'],
  [{ startAt: '2030-01-31T09:00:00' }, 'an offset'],
  [{ startAt: '9030-01-31T09:00:00Z' }, 'ten years'],
  [{ startAt: '2030-01-31T09:00:00Z', delayMs: 5 }, 'also has a delay'],
  [{ tenant: 'a\nb' }, 'control characters'],
  [{ perTenant: { rate: '5/s' } }, 'no tenant'],
  [{ quotas: [{ key: 'a', rate: '5' }] }, '100/s'],
  [{ quotas: [{ key: 'a' }, { key: 'a' }] }, 'each key only once'],
])('refuses %j', async (options, text) => {
  expect(JSON.stringify((await getRejection(submit(running.node(1), 1, options))).problem)).toContain(text);
});
