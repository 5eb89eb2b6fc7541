// @tier ci
import { abortNodeItems, listNodeItems } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { natsServer } from '@das/testing';
import { needs } from '@das/testing/run';
import { node } from '../../testing/fixtures.js';
import { PlaceBench } from '../../testing/place-bench.js';
import { boundScripts, placeScripts } from '../../testing/place-scripts.js';

needs('python', 'bubblewrap');
const nats = natsServer();
let bench: PlaceBench;

function useBench(slots: number): void {
  beforeAll(() => (bench = new PlaceBench()).start(nats(), slots));
  afterEach(() => bench.stopAll());
  afterAll(() => bench.close());
}

async function readLog(job: JobId): Promise<string[]> {
  const events = await bench.store.events.read(job, { after: 0, limit: 100 });
  return events.flatMap(({ event }) => (event.event === 'log' ? event.lines : []));
}

/** Returns the jobs whose items have begun, when there are `count` of them. */
async function waitForRunning(count: number): Promise<string[]> {
  for (;;) {
    const { body } = await bench.leader.request(listNodeItems, { limit: 100 }, { node });
    if (body.items.length >= count) return body.items.map(({ job }) => job);
  }
}

/** Starts an item that waits for the item `open`. */
async function startNeighbour(): Promise<JobId> {
  const job = await bench.assign('wait');
  await waitForRunning(1);
  return job;
}

describe('on one slot', () => {
  useBench(1);

  describe.each(Object.entries(placeScripts))('the items of several jobs in %s', (kind, script) => {
    beforeEach(() => bench.use(script));

    it('overlap in one worker, each with its own values and log', async () => {
      const waiting = await startNeighbour();
      const repeat = await bench.assign('open', {}, { tries: 1, isRepeat: true });
      const [first, second] = await Promise.all([waiting, repeat].map((job) => bench.waitForResult(job)));
      expect(first).toMatchObject({ job: waiting, context: { job: waiting }, attempt: 1, isRepeat: false });
      expect(second).toMatchObject({ job: repeat, context: { job: repeat }, attempt: 2, isRepeat: true });
      expect(second!['trace']).toContain(`0${repeat.slice('job-'.length)}-`);
      for (const job of [waiting, repeat]) expect(await readLog(job)).toEqual([`begin ${job}`, `end ${job}`]);
    });

    it('fail, store objects and print without an owner, next to an item that waits', async () => {
      const waiting = await startNeighbour();
      const { failures } = await bench.waitForCommit(await bench.assign('fail'));
      expect(failures).toMatchObject([{ code: 'ITEM_RAISED', message: expect.stringContaining('broken') }]);
      const job = (await bench.run('store'))['job'] as JobId;
      expect(await readLog(job)).toEqual([`begin ${job}`, job, `end ${job}`]);
      bench.nodeLog.seen.length = 0;
      await bench.run('raw');
      await bench.nodeLog.first((line) => line.includes('unowned'));
      await bench.run('open');
      await bench.waitForResult(waiting);
      expect(await readLog(waiting)).toHaveLength(2);
    });

    it('share their worker with an ordinary part, before and after it', async () => {
      const { worker } = await bench.run('');
      const ordinary = await bench.assign('', {}, { place: undefined });
      expect(await bench.waitForResult(ordinary)).toMatchObject({ worker, job: ordinary, context: { job: ordinary } });
      expect(await bench.run('')).toMatchObject({ worker });
    });

    it('keep their worker after a timeout and an abort, and the retry waits for its end', async () => {
      const neighbour = await bench.assign('hang');
      const aborted = await bench.assign('hang');
      const { worker } = await bench.run('');
      const retried = await bench.assign('hang', { timeoutMs: 1_000 });
      const final = await bench.assign('hang', { timeoutMs: 1_000, retries: 0 });
      expect((await bench.waitForCommit(final)).failures).toMatchObject([{ code: 'ITEM_TIMEOUT' }]);
      await bench.leader.request(abortNodeItems, { job: aborted, items: [0] }, { node });
      expect((await bench.waitForCommit(aborted)).failures).toMatchObject([{ code: 'ITEM_ABORTED' }]);
      expect(await bench.run('')).not.toMatchObject({ worker });
      expect(await waitForRunning(1)).toEqual([neighbour]);
      expect([neighbour, retried].filter((job) => bench.hasCommit(job))).toEqual([]);
      await bench.stop(neighbour, 0);
      expect((await bench.waitForCommit(retried)).failures).toMatchObject([{ code: 'ITEM_TIMEOUT' }]);
      const report = await bench.finished.first(({ attempt }) => attempt.job === neighbour);
      expect(report).toMatchObject({ outcome: 'abandoned', mayHaveEffects: true });
    });

    it('fail in a crash only if they have begun and not finished', async () => {
      const [begun, finished, crashing, later] = await Promise.all(
        ['hang', '', 'crash', ''].map((item) => bench.assign(item)),
      );
      for (const job of [begun!, crashing!])
        expect((await bench.waitForCommit(job)).failures).toMatchObject([
          {
            code: 'ITEM_CRASHED',
            retry: expect.stringMatching(/alone|memory/),
            hint: expect.stringContaining('any of them can be the cause'),
          },
        ]);
      // Threads begin and end in any order.
      if (kind === 'threads') await Promise.all([finished!, later!].map((job) => bench.waitForCommit(job)));
      else
        expect((await bench.waitForResult(finished!))['worker']).not.toBe(
          (await bench.waitForResult(later!))['worker'],
        );
    });

    it('deliver a result although the next item blocks the worker, which ends when that item is cancelled', async () => {
      const [finished, blocking, later] = await Promise.all(['', 'block', ''].map((item) => bench.assign(item)));
      await bench.waitForResult(finished!);
      await waitForRunning(1);
      await bench.stop(blocking!);
      await bench.waitForResult(later!);
    });

    it('time out if they block the worker', async () => {
      const { failures } = await bench.waitForCommit(await bench.assign('block', { timeoutMs: 200 }));
      expect(failures).toMatchObject([{ code: 'ITEM_TIMEOUT' }]);
    });
  });

  it.each(['javascript', 'coroutines'] as const)(
    'keeps the late output of an item out of the log of the next ordinary part, in %s',
    async (kind) => {
      bench.use(placeScripts[kind]);
      const { worker } = await bench.run('linger');
      bench.nodeLog.seen.length = 0;
      const ordinary = await bench.assign('open', {}, { place: undefined });
      expect(await bench.waitForResult(ordinary)).toMatchObject({ worker });
      expect(await readLog(ordinary)).toEqual([`begin ${ordinary}`, `end ${ordinary}`]);
      await bench.nodeLog.first((line) => line.includes('late'));
    },
  );

  it('fails an item that cannot end after an uncaught error', async () => {
    bench.use(placeScripts.javascript);
    const { failures } = await bench.waitForCommit(await bench.assign('uncaught'));
    expect(failures).toMatchObject([{ message: expect.stringContaining('late') }]);
  });

  it('fails each job that waits for a script that cannot be imported', async () => {
    bench.use({ ...placeScripts.javascript, text: 'throw new Error("no module")' });
    for (const job of await Promise.all([bench.assign(''), bench.assign('')]))
      expect((await bench.waitForCommit(job)).fatal).toMatchObject({ code: 'SCRIPT_IMPORT' });
  });

  it('stops an import that no job waits for any more', async () => {
    bench.use({
      ...placeScripts.javascript,
      text: "if (require('das').context.hangs) for (console.log('import');;);\nexports.map = () => ({});",
      filename: 'job.cjs',
    });
    const first = await bench.assign('', { context: { hangs: true } });
    const printed = Promise.withResolvers<void>();
    const stopFollowing = await bench.store.events.follow(first, { after: 0 }, () => printed.resolve());
    await printed.promise;
    stopFollowing();
    await bench.stop(first);
    expect(await bench.run('')).toEqual({});
  });

  it.each(Object.entries(boundScripts))('never shows the context of another job through %s', async (_, script) => {
    bench.use(script);
    for (const job of await Promise.all([1, 2, 3].map(() => bench.assign(''))))
      expect(await bench.waitForResult(job)).toEqual({ job });
  });
});

describe('on two slots', () => {
  useBench(2);

  it('starts a worker for the free slot, and gives it the next item', async () => {
    bench.use(placeScripts.javascript);
    const { worker } = await bench.run('');
    await startNeighbour();
    expect(await bench.run('')).toMatchObject({ worker });
    while ((await bench.run(''))['worker'] === worker);
  });
});
