/// <reference types="jest" />
import type { JobId } from '@das/kernel';
import { type NewScenario, type Scenario, decodeText, createLines, createJobSpec, none, sha256 } from './scenario.js';

const code = 'def map(item): return item\n';

/** Creates a job that continues an ended job. */
async function retry(s: Scenario, of: JobId, items: 'failed' | 'all' = 'failed', count = 10): Promise<JobId> {
  const spec = createJobSpec({ input: { kind: 'blocks' }, retry: { of, items } });
  expect(sha256(code)).toBe(spec.code);
  const { job, existed } = await s.store.createJob({ spec, codeText: code, items: count }, none);
  expect({ existed, state: job.state, items: job.items }).toEqual({ existed: false, state: 'running', items: count });
  return spec.job;
}

/** Runs one attempt of an open part. */
async function run(s: Scenario, job: JobId, part: string, outcome: Parameters<Scenario['commit']>[2] = {}) {
  await s.save(job, { attempts: [[part as never, 1]] });
  return s.commit(job, part as never, outcome);
}

/** Tests jobs that continue an ended job. */
export function resubmissionRules(given: NewScenario): void {
  describe('a job that reuses results', () => {
    it('starts with the kept rows and with parts for the gaps, also if its requests are repeated', async () => {
      const s = await given();
      const spec = createJobSpec({ input: { kind: 'range', from: 0, to: 6 }, options: { reuse: createJobSpec().job } });
      const { job } = spec;
      expect((await s.store.createJob({ spec, codeText: code, awaitsSeal: true }, none)).job.state).toBe('submitted');
      const rows = [0, 3].map((from) => ({ kind: 'map' as const, bucket: 0, from, to: from + 1, seq: 0, bytes: 2 }));
      const inDoubt = [{ from: 5, to: 6 }];
      const request = { job, rows, inDoubt, gaps: [{ from: 1, to: 3 }], totals: { kept: 2, cut: 4 } };
      const keep = () => s.store.keepResults(request, Buffer.from('0\n3\n'));
      await Promise.all([keep(), keep()]);
      expect((await s.store.sealJob({ job, generation: 1, items: 6 })).job).toMatchObject({
        cut: 4,
        kept: 2,
        spec: { job, inDoubt },
      });
      expect(await s.readCounts(job)).toMatchObject({ committed: 2, failed: 0, open: 1 });
      await run(s, job, 'map:1-3');
      expect(await s.readOutput(job, { contiguousFrom: 0 })).toBe(createLines(0, 4));
      expect(await s.readOutput(job, { after: { commit: 0, from: -1, seq: 0 } })).toBe('0\n3\n1\n2\n');
      await expect(keep()).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
    });
  });

  it.each([
    [true, {}],
    [undefined, undefined],
  ])('pins the unfinished items of a commit on request: %s', async (pinsRest, pin) => {
    const s = await given();
    const job = await s.createWithItems(createLines(0, 4), 4);
    const [part] = await s.assign(job, [0, 4]);
    const { children } = await s.commit(job, part!, { done: [[0, 1]], unfinished: [[1, 4]], more: { pinsRest } });
    expect(children.map((child) => child.pin)).toEqual([pin]);
  });

  describe('a retry', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    /** Returns a job of ten items: 2 and 5 failed, 6 and 7 were cancelled, and 8 and 9 never belonged to a part. */
    const failedJob = async (s: Scenario): Promise<JobId> => {
      const job = await s.createWithItems(
        createLines(0, 10, (i) => `"item ${i}"`),
        10,
        { options: { retries: 0 } },
      );
      const [first] = await s.assign(job, [0, 6, 8]);
      await s.commit(job, first!, {
        done: [
          [0, 2],
          [3, 5],
        ],
        failed: [2, 5],
      });
      await s.advance(job, 'failed');
      return job;
    };

    it('pins an item that a remote node has refused, and no other', async () => {
      const job = await s.createWithItems(createLines(0, 2), 2, { options: { retries: 0 } });
      const [part] = await s.assign(job, [0, 2]);
      const message = '"code":"REMOTE_REFUSED"';
      const failures = ['REMOTE_REFUSED', 'ITEM_FAILED'].map((code, item) => ({ code, message, item }));
      await s.commit(job, part!, { done: [], more: { failures } });
      await s.advance(job, 'failed');
      const { parts } = await s.store.loadParts({ job: await retry(s, job, 'failed', 2), generation: 1 });
      expect(parts.map(({ pin }) => pin)).toEqual([{}, undefined]);
    });

    it('is listed as a resubmission of the job that it continues, and of no earlier one', async () => {
      const first = await failedJob(s);
      const second = await retry(s, first);
      await s.store.cancelJob({ job: second, reason: 'enough' });
      const third = await retry(s, second);
      const list = async (retryOf: JobId, owner?: string) =>
        (await s.store.listJobRows({ limit: 5, groups: [], running: [], retryOf, owner })).rows.map(({ job }) => job);
      expect(await list(first)).toEqual([second]);
      expect(await list(second)).toEqual([third]);
      expect(await list(third)).toEqual([]);
      expect(await list(first, 'another')).toEqual([]);
    });

    it('keeps the jobs that it continues from being deleted, and is deleted only after its end', async () => {
      const first = await failedJob(s);
      const second = await retry(s, first);
      await s.store.cancelJob({ job: second, reason: 'enough' });
      const third = await retry(s, second);
      expect(await s.store.deleteJob({ job: first })).toEqual({ outcome: 'referenced', retries: [third, second] });
      expect(await s.store.deleteJob({ job: third })).toEqual({ outcome: 'unfinished' });
      await s.store.cancelJob({ job: third, reason: 'enough' });
      for (const job of [third, second, first])
        expect(await s.store.deleteJob({ job })).toEqual({ outcome: 'deleted' });
      expect(await s.store.deleteJob({ job: first })).toEqual({ outcome: 'unknown' });
      expect((await s.store.getJob({ job: first })).job).toBeUndefined();
    });

    it('has open parts for the items without a result, and returns one complete result', async () => {
      const job = await retry(s, await failedJob(s));
      expect(await s.open(job)).toEqual(['map:2-3', 'map:5-6', 'map:6-8']);
      expect(await s.readCounts(job)).toMatchObject({ committed: 4, failed: 0, open: 3 });
      expect((await s.store.getJob({ job })).job).toMatchObject({ cut: 8, kept: 4, sealed: true });
      expect(await s.readOutput(job)).toBe('0\n1\n3\n4\n');
      for (const part of await s.open(job)) await run(s, job, part);
      expect(await s.readOutput(job, { contiguousFrom: 0 })).toBe(createLines(0, 8));
      expect(await s.readOutput(job, { after: { commit: 0, from: 0, seq: 0 } })).toBe('3\n4\n2\n5\n6\n7\n');
      const [last] = await s.assign(job, [8, 10]);
      await s.commit(job, last!);
      expect(await s.advance(job, 'succeeded')).toMatchObject({ outcome: 'advanced' });
      expect(await s.readOutput(job)).toBe(createLines(0, 10));
      expect(await s.readCounts(job)).toMatchObject({ committed: 10, open: 0 });
    });

    it('reads the stored items, and can be retried itself', async () => {
      const first = await retry(s, await failedJob(s));
      await run(s, first, 'map:2-3');
      await s.store.cancelJob({ job: first, reason: 'enough' });
      const second = await retry(s, first);
      expect(await s.open(second)).toEqual(['map:5-6', 'map:6-8']);
      const items = await s.store.readItems({ job: second, generation: 1, from: 5, to: 7 });
      expect(decodeText(items.raw)).toBe('"item 5"\n"item 6"\n');
      expect((await s.store.listBlocks({ job: second, generation: 1, after: -1 })).blocks).toHaveLength(1);
      expect(await s.readOutput(second)).toBe(createLines(0, 5));
    });

    it('lists the files of all items', async () => {
      const row = (from: number, bucket = 0) => ({
        row: { kind: 'files' as const, bucket, from, to: from + 1, seq: 0 },
        text: `"file ${from}"\n`,
      });
      const old = await s.create(createJobSpec({ options: { outputFiles: true, retries: 0 } }));
      const [part] = await s.assign(old, [0, 10]);
      await s.commit(old, part!, { done: [[1, 10]], failed: [0], rows: [row(1), row(4)] });
      await s.advance(old, 'failed');
      const job = await retry(s, old);
      await run(s, job, 'map:0-1', { rows: [row(0)] });
      expect(await s.readOutput(job, { kind: 'files' })).toBe('"file 0"\n"file 1"\n"file 4"\n');
    });

    it('of all items keeps no result', async () => {
      const job = await retry(s, await failedJob(s), 'all');
      expect(await s.open(job)).toEqual([]);
      expect(await s.readOutput(job)).toBe('');
      const [part] = await s.assign(job, [0, 10]);
      await s.commit(job, part!);
      expect(await s.readOutput(job)).toBe(createLines(0, 10));
    });

    it('is created once for concurrent requests to two instances', async () => {
      const of = await failedJob(s);
      const create = (store: Scenario['store']) => {
        const spec = createJobSpec({ input: { kind: 'blocks' }, retry: { of, items: 'failed' } });
        return store.createJob({ spec, codeText: code, items: 10 }, none).then(
          ({ job }) => job.spec.job,
          ({ code }: { code: string }) => code,
        );
      };
      const replies = await Promise.all([s.store, s.other, s.store, s.other].map(create));
      const { job } = await s.store.findNewestRetry({ job: of });
      expect(replies.filter((reply) => reply !== 'JOB_UNFINISHED')).toEqual([job]);
    });

    it.each(['failed', 'all'] as const)(
      'of %s items is the newest one, and is missed after its deletion',
      async (items) => {
        const first = await failedJob(s);
        const second = await retry(s, first);
        await s.store.cancelJob({ job: second, reason: 'enough' });
        const third = await retry(s, second, items);
        expect(await s.store.findNewestRetry({ job: first })).toEqual({ job: third, isOutdated: false });
        await s.store.cancelJob({ job: third, reason: 'enough' });
        await s.store.deleteJob({ job: third });
        expect(await s.store.findNewestRetry({ job: first })).toEqual({ job: second, isOutdated: true });
        const fourth = await retry(s, first, 'all');
        expect(await s.store.findNewestRetry({ job: second })).toEqual({ job: fourth, isOutdated: false });
      },
    );

    it('is found again by its key', async () => {
      const of = await failedJob(s);
      const spec = createJobSpec({ owner: 'ann', input: { kind: 'blocks' }, retry: { of, items: 'failed' } });
      await s.store.createJob({ spec, codeText: code, items: 10, key: { owner: 'ann', key: 'k' } }, none);
      const find = async (owner: string) => (await s.store.findNewestRetry({ job: of, key: { owner, key: 'k' } })).job;
      expect(await find('ann')).toBe(of);
      expect(await find('bob')).toBe(spec.job);
    });

    it('is rejected if the job was deleted', async () => {
      await expect(retry(s, 'gone' as JobId)).rejects.toMatchObject({ code: 'JOB_NOT_FOUND' });
    });
  });
}
