/// <reference types="jest" />
import type { JobId, PartId } from '@das/kernel';
import { formatPartId } from '@das/contracts';
import { type NewScenario, type Scenario, createLines, mapRow, createJobSpec } from './scenario.js';

const mayEndJob = { more: { mayEndJob: true } };

/** Tests commits with `mayEndJob`. Such a commit completes its job if no other work remains. */
export function lastCommitRules(given: NewScenario): void {
  const getState = async (s: Scenario, job: JobId) => (await s.store.getJob({ job })).job?.state;
  const whole = async (s: Scenario, change: Parameters<typeof createJobSpec>[0] = {}): Promise<[JobId, PartId]> => {
    const [job, part] = await s.start(createJobSpec(change));
    return [job, part];
  };

  describe('the last commit', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('completes its job, announces it once, and returns the same outcome if it is repeated', async () => {
      const [job, part] = await whole(s);
      expect(await s.commit(job, part, mayEndJob)).toMatchObject({ outcome: 'committed', ended: true });
      expect((await s.store.getJob({ job })).job).toMatchObject({ state: 'succeeded', finishedAt: expect.any(Number) });
      expect(await s.readOutput(job)).toBe(createLines(0, 10));
      const again = await s.commit(job, part, mayEndJob);
      expect({ outcome: again.outcome, ended: again.ended, whole: again.whole }).toEqual({
        outcome: 'alreadyCommitted',
        ended: true,
        whole: undefined,
      });
      expect((await s.advance(job, 'succeeded')).outcome).toBe('advanced');
      expect((await s.advance(job, 'failed')).outcome).toBe('jobEnded');
      expect(await s.drainEvents()).toEqual(['running 1', 'succeeded 1']);
    });

    it('prevents a leader from failing the job because no item has succeeded', async () => {
      const job = await s.create();
      const [first] = await s.assign(job, [0, 4, 10]);
      const request = { job, generation: 1, to: 'failed' as const, parts: [], unlessDone: true };
      await s.commit(job, first!, { done: [[0, 1]], unfinished: [[1, 4]] });
      expect((await s.store.advanceJob({ leaderRef: s.leaderRef(), ...request })).outcome).toBe('partsOpen');
      const other = await s.create();
      const advanced = await s.store.advanceJob({ leaderRef: s.leaderRef(), ...request, job: other });
      expect(advanced).toMatchObject({ outcome: 'advanced', job: { state: 'failed' } });
    });

    it('reports whether its rows are the complete result', async () => {
      const [job, part] = await whole(s);
      expect(await s.commit(job, part, mayEndJob)).toMatchObject({ whole: true });
      const cut = await s.create();
      const [first, second] = await s.assign(cut, [0, 4, 10]);
      await s.commit(cut, first!);
      const reply = await s.commit(cut, second!, mayEndJob);
      expect({ ended: reply.ended, whole: reply.whole }).toEqual({ ended: true, whole: undefined });
    });

    it('completes its job once if two concurrent commits may each be the last', async () => {
      const job = await s.create();
      const parts = await s.assign(job, [0, 4, 10]);
      const replies = await Promise.all(parts.map((part) => s.commit(job, part, mayEndJob)));
      expect(replies.filter(({ ended }) => ended)).toHaveLength(1);
      expect(await s.drainEvents()).toEqual(['running 1', 'succeeded 1']);
      const [again] = await Promise.all(parts.map((part) => s.commit(job, part)));
      expect(again).not.toHaveProperty('ended');
    });

    it.each([
      ['in another order', [mapRow(5, 10), mapRow(0, 5)]],
      ['for another step', [{ ...mapRow(0, 10), row: { ...mapRow(0, 10).row, kind: 'shuffle' as const } }]],
    ])('has no complete result if its rows are %s', async (_, rows) => {
      const [job, part] = await whole(s);
      const reply = await s.commit(job, part, { rows, ...mayEndJob });
      expect({ ended: reply.ended, whole: reply.whole }).toEqual({ ended: true, whole: undefined });
    });

    it('has no complete result if rows were staged before it', async () => {
      const [job, part] = await whole(s);
      const [request, raw] = s.commitRequest(job, part, { rows: [mapRow(0, 5)] });
      await s.store.stageOutput({ attempt: request.attempt, rows: request.rows }, raw);
      const reply = await s.commit(job, part, { rows: [mapRow(5, 10)], ...mayEndJob });
      expect(reply.ended).toBe(true);
      expect(reply.whole).toBeUndefined();
      expect(await s.readOutput(job)).toEqual(createLines(0, 10));
    });

    it('completes the job only if its sender set `mayEndJob`', async () => {
      const [job, part] = await whole(s);
      expect(await s.commit(job, part)).not.toHaveProperty('ended');
      expect(await getState(s, job)).toBe('running');
    });

    it('does not complete a job that has an open part or items without a part', async () => {
      const job = await s.create();
      const [first, second] = await s.assign(job, [0, 4, 9]);
      expect(await s.commit(job, first!, mayEndJob)).not.toHaveProperty('ended');
      expect(await s.commit(job, second!, mayEndJob)).not.toHaveProperty('ended');
      const [third] = await s.assign(job, [9, 10]);
      expect(await s.commit(job, third!, mayEndJob)).toMatchObject({ ended: true });
    });

    it.each([
      ['an item to retry', { done: [[0, 9]], failed: [9] }, {}],
      ['an item that failed permanently', { done: [[0, 9]], failed: [9] }, { retries: 0 }],
      ['unfinished items', { done: [[0, 9]], unfinished: [[9, 10]] }, {}],
    ] as const)('does not complete a job that has %s', async (_, outcome, options) => {
      const [job, part] = await whole(s, { options });
      const reply = await s.commit(job, part, { ...outcome, ...mayEndJob });
      expect(reply.outcome).toBe('committed');
      expect(reply.ended).toBeUndefined();
      expect(await getState(s, job)).toBe('running');
    });

    it.each(['gather', 'reduce'] as const)('does not complete a job whose script defines %s', async (step) => {
      const [job, part] = await whole(s, { functions: { [step]: true } });
      const rows = step === 'reduce' ? { rows: [] } : {};
      const reply = await s.commit(job, part, { ...rows, ...mayEndJob });
      expect(reply.outcome).toBe('committed');
      expect(reply.ended).toBeUndefined();
      expect(await getState(s, job)).toBe('running');
    });

    it('may belong to a step', async () => {
      const [job, part] = await whole(s, { functions: { gather: true } });
      await s.commit(job, part);
      const gather = formatPartId('gather', 0, 1, 0);
      await s.advance(job, 'gathering', [gather]);
      await s.save(job, { attempts: [[gather, 1]] });
      expect(await s.commit(job, gather, mayEndJob)).toMatchObject({ outcome: 'committed', ended: true });
      const main = await s.create(createJobSpec({ input: { kind: 'none' }, functions: { map: false, main: true } }));
      expect(await s.commit(main, await s.assignStep(main, 'main'), mayEndJob)).toMatchObject({ ended: true });
    });

    it('does not complete the job if its complete part failed', async () => {
      const [job, part] = await whole(s);
      const fatal = { code: 'SCRIPT_IMPORT', message: 'it cannot be imported' };
      const reply = await s.commit(job, part, { done: [], rows: [], more: { mayEndJob: true, fatal } });
      expect(reply.outcome).toBe('committed');
      expect(reply.ended).toBeUndefined();
      expect(await getState(s, job)).toBe('running');
    });

    it('is rejected and does not complete the job if its attempt was ended', async () => {
      const [job, part] = await whole(s);
      await s.save(job, { ended: [[part, 1]] });
      expect((await s.commit(job, part, mayEndJob)).outcome).toBe('staleAttempt');
      expect(await getState(s, job)).toBe('running');
    });
  });
}
