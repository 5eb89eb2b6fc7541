// @tier ci
import { sha256 } from '@das/bundles';
import { api } from '@das/contracts';
import { clusterForTests, until } from '../support/harness.js';
import { findProcesses } from '../support/processes.js';
import { type Rest, getRejection } from '../support/rest.js';
import { readLog, runJob, scripts, toSharingJob } from './shared-workers.js';

const mib = 2 ** 20;
const running = clusterForTests({ sandbox: true, nodes: 1, slots: 2 });
let ann: Rest;
let eve: Rest;
/** Each test has its own parameters, and so its own workers. */
let params = { test: 0 };

beforeAll(async () => {
  const signIn = async (user: string) =>
    running.node(1, (await running.node(1).call(api.createToken, { user, scopes: ['submit'] })).token);
  ann = await signIn('ann');
  eve = await signIn('eve');
});
beforeEach(() => {
  params = { test: params.test + 1 };
});

describe.each(Object.entries(scripts))('shared workers of %s', (_, code) => {
  const run = (items: (number | string)[], options: object = {}, user = ann) =>
    runJob(user, toSharingJob(code, items, { params, ...options }));
  const findWorker = async (options?: object, user?: Rest) => (await run([1], options, user)).reports[0]?.worker;

  it('give each job its own ID, context, trace, log, objects and failures', async () => {
    const first = await run([1], { context: { factor: 2 } });
    const failed = await run(['throw']);
    const last = await run([3, 'put'], { name: 'other', retries: 1, itemsPerPart: 2 });

    const { worker } = first.reports[0]!;
    expect(first.reports).toMatchObject([{ value: 2, job: first.id, trace: expect.stringContaining(first.traceId!) }]);
    expect(failed.failure?.message).toContain(`thrown by ${failed.id}`);
    expect(last.reports).toMatchObject([
      { worker, value: 3, job: last.id, trace: expect.stringContaining(last.traceId!) },
      { worker, object: sha256(`of ${last.id}`) },
    ]);
    expect((await readLog(ann, first.id)).match(/j\S+ \S+$/gm)).toEqual([`${first.id} 1`]);
    expect((await readLog(ann, last.id)).match(/j\S+ \S+$/gm)).toEqual([`${last.id} 3`, `${last.id} put`]);
  });

  it('name a discarded file only to the job that has written it', async () => {
    const readEvents = async (item: number | string) => {
      const { id } = await run([item]);
      return { id, names: (await (await ann.get(`/v1/jobs/${id}/events`)).text()).match(/j-\w+(?=\.txt)/g) ?? [] };
    };
    const jobs = [await readEvents('leave'), await readEvents(1), await readEvents('leave')];
    expect(jobs.map(({ names }) => [...new Set(names)])).toEqual([[jobs[0]?.id], [], [jobs[2]?.id]]);
  });

  it('serve only jobs that ask for it, with the same owner and the same start', async () => {
    const env = { PIN: 'the-first-value' };
    const worker = await findWorker({ env });
    const others = [
      await findWorker({ env }, eve),
      await findWorker({ env, shareWorkers: false }),
      await findWorker({ env: { PIN: 'the-other-value' } }),
      await findWorker({ env, limits: { logBytes: 5_000 } }),
    ];
    expect(new Set([worker, ...others]).size).toBe(5);
    expect(await findWorker({ env })).toBe(worker);
  });

  it('are no more than the slots for thirty simultaneous jobs', async () => {
    const jobs = await Promise.all(Array.from({ length: 30 }, (_, n) => run([n, n + 1], { context: { factor: n } })));
    expect(jobs.map(({ reports }) => reports.map(({ value }) => value))).toEqual(
      jobs.map((_, n) => [n * n, n * n + n]),
    );
    expect(new Set(jobs.flatMap(({ reports }) => reports.map(({ worker }) => worker))).size).toBeLessThanOrEqual(2);
  });

  it('stay while eight different scripts run in turn', async () => {
    const runRound = async () => {
      const workers = [];
      for (let script = 0; script < 8; script++) workers.push(await findWorker({ params: { ...params, script } }));
      return workers;
    };
    expect(await runRound()).toEqual(await runRound());
  });

  it('end only if they run a part of a job that is cancelled', async () => {
    const hanging = await ann.submit(toSharingJob(code, ['hang'], { params }));
    await until('the item runs', async () => (await readLog(ann, hanging.id)).includes('hanging'));
    const worker = await findWorker();
    await ann.cancel(hanging.id);
    await running.waitForEnd(hanging.id);
    expect(await findWorker()).toBe(worker);
  });

  it.each([
    ['memory', { memoryBytes: 256 * mib }, 'keep 150'],
    ['disk', { scratchBytes: 3 * mib }, 'write 2'],
  ])('let an item run once more if an earlier job has used up their %s', async (_, limits, order) => {
    const first = await run([order], { limits });
    const second = await run([order], { limits });
    expect(first.state).toBe('succeeded');
    expect(second.state).toBe('succeeded');
    expect(second.reports[0]?.worker).not.toBe(first.reports[0]?.worker);
  });

  it('fail an item that also crashes a new worker, and are not used again', async () => {
    const worker = await findWorker();
    const crashed = await run(['crash']);
    expect(crashed.failure?.code).toBe('ITEM_CRASHED');
    expect(crashed.failure?.part).toBe('map:0-1~1');
    expect(await findWorker()).not.toBe(worker);
  });
});

it('the log of a job gets no line that a timer prints after its items', async () => {
  const submit = (items: (number | string)[], context = {}) =>
    runJob(ann, toSharingJob(scripts.javascript, items, { params, context }));
  const first = await submit(['tick']);
  const before = await readLog(ann, first.id);
  const second = await submit([1], { ms: 500 });
  expect(await readLog(ann, second.id)).toContain('tick');
  expect(await readLog(ann, first.id)).toBe(before);
});

it('a drained node stops its idle workers', async () => {
  const title = `drained-${process.pid}-worker`;
  const code = { ...scripts.javascript, text: `process.title = '${title}';\n${scripts.javascript.text}` };
  const countWorkers = (): number => findProcesses('cmdline', title).length;
  await runJob(ann, toSharingJob(code, [1]));
  expect(countWorkers()).toBeGreaterThan(0);

  await running.node(1).call(api.drainNode, { node: 'node-1' });

  await until('the worker has stopped', async () => countWorkers() === 0).finally(() =>
    running.node(1).call(api.resumeNode, { node: 'node-1' }),
  );
});

it('no client can choose or see a worker key', async () => {
  const submission = toSharingJob(scripts.python, [1], { params });
  const { problem } = await getRejection(eve.submit({ ...submission, workerKey: 'a'.repeat(64) }));
  expect(problem.code).toBe('REQUEST_INVALID');
  const { id, code } = await runJob(ann, submission);
  const paths = ['', '/submission', '/parts', '/events', '/timeline', '/report'].map((path) => `/v1/jobs/${id}${path}`);
  const replies = await Promise.all([...paths, '/v1/jobs?limit=1'].map(async (path) => (await ann.get(path)).text()));
  expect(new Set(replies.join().match(/[0-9a-f]{64}/g))).toEqual(new Set([code?.digest]));
});

it.each([
  ['shareWorkers', { outputFiles: true }],
  ['context', { context: { text: 'x'.repeat(5_000) } }],
])('a submission with an impossible %s is refused', async (field, options) => {
  const { problem } = await getRejection(ann.submit(toSharingJob(scripts.python, [1], options)));
  expect(problem).toMatchObject({ code: 'REQUEST_INVALID', field });
});
