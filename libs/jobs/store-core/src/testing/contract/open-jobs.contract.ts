/// <reference types="jest" />
import { type JobSpec, formatPartId } from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import { createBlock } from './blocks.js';
import { type Scenario, createJobSpec, createLines, decodeText, encodeText, node2 } from './scenario.js';

const open = { idleMs: 600_000, leaseMs: 60_000 };
const createOpenJob = (s: Scenario, more: Partial<JobSpec> = {}) =>
  s.create(createJobSpec({ input: { kind: 'blocks', open }, ...more }));

function add(
  s: Scenario,
  job: JobId,
  from: number,
  to: number,
  more: { text?: string; startOn?: NodeId; workspace?: string } = {},
) {
  const { head, lines } = createBlock(from, from, to, more.text);
  return s.store.appendBlock(
    { job, generation: 1, block: head, isOpen: true, startOn: more.startOn, keyHash: more.workspace },
    encodeText(lines),
  );
}
const seal = async (s: Scenario, job: JobId, items: number) =>
  (await s.store.sealJob({ job, generation: 1, items, isOpen: true })).outcome;
const expire = async (s: Scenario, job: JobId) => (await s.other.expireJob({ job })).outcome;

/** The rules for jobs that accept items while they run. */
export function openJobRules(setup: () => Promise<Scenario>): void {
  describe('the items of an open job', () => {
    it('are stored once and without gaps, and a repetition is confirmed even after the end', async () => {
      const s = await setup();
      const job = await createOpenJob(s);
      const both = await Promise.all([add(s, job, 0, 2), add(s, job, 0, 2)]);
      expect(both.map(({ outcome }) => outcome).sort()).toEqual(['same', 'stored']);
      for (const wrong of [add(s, job, 0, 2, { text: '8\n9\n' }), add(s, job, 1, 3), add(s, job, 3, 4)])
        expect(await wrong).toEqual({ outcome: 'different', items: 2 });
      expect(await seal(s, job, 1)).toBe('different');
      expect(await seal(s, job, 2)).toBe('sealed');
      expect((await add(s, job, 2, 3)).outcome).toBe('closed');
      await s.store.cancelJob({ job, reason: 'enough' });
      expect((await add(s, job, 0, 2)).outcome).toBe('same');
      expect(await seal(s, job, 2)).toBe('sealed');
    });

    it('need the workspace of the job, also to be repeated', async () => {
      const s = await setup();
      const own = { workspace: 'a'.repeat(64) };
      const other = { workspace: 'b'.repeat(64) };
      const job = await createOpenJob(s, { workspace: { id: own.workspace } });
      const outcomes = [];
      for (const more of [{}, other, own, {}, own]) outcomes.push((await add(s, job, 0, 1, more)).outcome);
      expect(outcomes).toEqual(['otherKey', 'otherKey', 'stored', 'otherKey', 'same']);
      expect(await add(s, await createOpenJob(s), 0, 1, own)).toEqual({ outcome: 'otherKey', items: 0 });
    });

    it('cannot be added to an upload, nor can a client seal one', async () => {
      const s = await setup();
      const job = await createOpenJob(s, { input: { kind: 'blocks' } });
      expect((await add(s, job, 0, 1)).outcome).toBe('closed');
      expect(await seal(s, job, 0)).toBe('closed');
    });

    it('are read in one page from many small blocks', async () => {
      const s = await setup();
      const job = await createOpenJob(s);
      for (let from = 0; from < 24; from += 2) await add(s, job, from, from + 2);
      const { raw } = await s.store.readItems({ job, generation: 1, from: 1, to: 21 });
      expect(decodeText(raw)).toBe(createLines(1, 21));
    });

    it('start in the same transaction only if they are single and the job has no other work', async () => {
      const s = await setup();
      const job = await createOpenJob(s);
      const paused = await createOpenJob(s, { paused: true });
      const start = async (from: number, to = from + 1, id = job) =>
        (await add(s, id, from, to, { startOn: node2 })).started?.part;
      expect(await start(0)).toMatchObject({ part: 'map:0-1', live: [{ attempt: 1, node: node2 }] });
      expect(await start(0)).toBeUndefined();
      expect(await start(1)).toBeUndefined();
      expect(await start(0, 1, paused)).toBeUndefined();
      await s.commit(job, formatPartId('map', 0, 1, 0), { node: node2 });
      await s.commit(job, (await s.assign(job, [1, 2]))[0]!);
      expect((await s.advance(job, 'succeeded')).outcome).toBe('partsOpen');
      expect(await start(2, 4)).toBeUndefined();
      expect(await start(4)).toBeUndefined();
    });
  });

  describe('the rejected results of an open job', () => {
    it('count as failed items in its row', async () => {
      const s = await setup();
      const job = await createOpenJob(s);
      await add(s, job, 0, 3);
      await s.commit(job, (await s.assign(job, [0, 3]))[0]!);
      for (const rejected of [2, 1]) await s.store.renewJob({ job, rejected });
      const { rows } = await s.store.listJobRows({ limit: 1, groups: [], running: [] });
      expect(rows).toMatchObject([{ committed: 1, failed: 2 }]);
    });
  });

  describe('the time limits of an open job', () => {
    it('cancel it if its lease is not renewed, also after the seal', async () => {
      const s = await setup();
      const job = await createOpenJob(s);
      const renewals = [() => s.store.renewJob({ job }), () => add(s, job, 0, 1), () => seal(s, job, 1)];
      for (const renew of [...renewals, () => undefined]) {
        await s.locks?.pass(0.6 * open.leaseMs);
        expect(await expire(s, job)).toBe('same');
        await renew();
      }
      await s.locks?.pass(0.6 * open.leaseMs);
      expect((await s.store.loadJobs({ job })).jobs[0]?.record).toMatchObject({ isOverdue: true, isLeaseOver: true });
      expect(await expire(s, job)).toBe('cancelled');
      expect(await expire(s, job)).toBe('same');
    });

    it('seal it if no items arrive, although its lease is renewed', async () => {
      const s = await setup();
      const job = await createOpenJob(s);
      await s.locks?.pass(0.6 * open.idleMs);
      await add(s, job, 0, 1);
      for (const outcome of ['same', 'sealed', 'same']) {
        await s.locks?.pass(0.6 * open.idleMs);
        await s.store.renewJob({ job });
        expect((await s.store.loadJobs({ job })).jobs[0]?.record.isLeaseOver).toBeUndefined();
        expect(await expire(s, job)).toBe(outcome);
      }
      expect((await add(s, job, 1, 2)).outcome).toBe('closed');
    });
  });
}
