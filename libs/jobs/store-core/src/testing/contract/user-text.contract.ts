/// <reference types="jest" />
import { formatPartId } from '@das/contracts';
import { type NewScenario, createJobSpec, type Scenario } from './scenario.js';

/** Contains a NUL character and half of a surrogate pair. JSON allows them, but PostgreSQL cannot convert them to text. */
const text = 'a\u0000b\ud800c';
const failure = { code: 'SCRIPT_RAISED', message: text, itemText: text, traceback: text, hint: text };

/** Tests that a job can reach every state even if the user's text contains characters that PostgreSQL cannot store. */
export function userTextRules(given: NewScenario): void {
  describe('text of users with characters that PostgreSQL cannot decode', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    const change = { name: text, filename: text, params: { [text]: text } };

    it('does not prevent a job from gathering, and is returned unchanged', async () => {
      const [job, part] = await s.start(createJobSpec({ ...change, functions: { gather: true } }));
      await s.commit(job, part, { more: { mayEndJob: true } });
      const gather = formatPartId('gather', 0, 1, 0);
      expect((await s.advance(job, 'gathering', [gather])).outcome).toBe('advanced');
      await s.save(job, { attempts: [[gather, 1]] });
      expect(await s.commit(job, gather, { more: { mayEndJob: true } })).toMatchObject({ ended: true });
      expect((await s.store.getJob({ job })).job?.spec).toMatchObject(change);
    });

    it('does not prevent a failed item or a failure from being stored', async () => {
      const [job, part] = await s.start(createJobSpec({ ...change, options: { retries: 0 } }));
      await s.commit(job, part, { done: [[1, 10]], more: { failures: [{ ...failure, item: 0 }] } });
      const [loaded] = (await s.store.loadJobs({ job })).jobs;
      expect(loaded?.counts.firstFailure).toMatchObject(failure);
      const request = { leaderRef: s.leaderRef(), job, generation: 1, to: 'failed' as const, parts: [], failure };
      expect((await s.store.advanceJob(request)).job).toMatchObject({ state: 'failed', failure });
    });

    it('does not prevent an attempt from being ended, nor a job from being cancelled', async () => {
      const [job, part] = await s.start(createJobSpec(change));
      const ended = [{ job, generation: 1, part, attempt: 1, reason: text }];
      const plan = { leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended };
      expect((await s.store.savePlan(plan)).stale).toEqual([]);
      expect((await s.store.cancelJob({ job, reason: text })).job?.failure?.message).toBe(text);
    });
  });
}
