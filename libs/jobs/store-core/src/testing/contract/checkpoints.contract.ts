/// <reference types="jest" />
import { type Checkpoint, type RequestOf, formatPartId, type stageOutput } from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import { type NewScenario, type Scenario, createLines, mapRow, node2 } from './scenario.js';

const failure = { item: 4, code: 'ITEM_RAISED', message: 'item 5 raised' };

export function checkpointRules(given: NewScenario): void {
  describe('a checkpoint', () => {
    let s: Scenario;
    let job: JobId;
    let part: PartId;
    beforeEach(async () => {
      s = await given();
      [job, part] = await s.start();
    });

    const stage = (attempt: number, more: Partial<RequestOf<typeof stageOutput>>, from = 0, to = from) => {
      const { row, text } = mapRow(from, to);
      const rows = to > from ? [{ ...row, bytes: text.length }] : [];
      const request = { attempt: { job, generation: 1, part, attempt }, runId: `run ${attempt}`, rows, ...more };
      return s.store.stageOutput(request, new TextEncoder().encode(text));
    };
    const at = (next: number, more: Partial<Checkpoint> = {}) => ({
      checkpoint: { next, failures: [], busyMs: 1, ...more },
    });
    const lose = (isReplaced = true) => {
      const ref = { job, generation: 1, part };
      return s.store.savePlan({
        leaderRef: s.leaderRef(),
        parts: [],
        cuts: [],
        attempts: isReplaced ? [{ ...ref, attempt: 2, node: node2, repeat: 'lost' }] : [],
        ended: [{ ...ref, attempt: 1, reason: 'lost', end: 'nodeLost' }],
      });
    };

    it('lets the next attempt commit the finished items of a lost one, which count as no repeats', async () => {
      const last = at(5, { failures: [failure], records: 'AAAA' });
      await stage(1, at(2), 0, 2);
      await stage(1, last, 2, 4);
      await stage(1, at(2), 0, 2);
      await stage(1, {}, 5, 7);
      await lose();
      expect(await s.readOutput(job)).toBe('');
      for (const _ of [1, 2]) expect(await stage(2, { resumes: true })).toEqual({ outcome: 'staged', ...last });
      const done = [[0, 4] as const, [5, 7] as const];
      const outcome = { done, failed: [4], unfinished: [[7, 10] as const], rows: [mapRow(5, 7)], node: node2 };
      await s.commit(job, part, { ...outcome, more: { runId: 'run 2' } }, 2);
      expect(await s.readOutput(job)).toBe(createLines(0, 4) + createLines(5, 7));
      const { repeats } = await s.store.listRepeats({ job, kind: 'map', from: 0, limit: 9 });
      expect(repeats).toMatchObject([{ from: 5, to: 10 }]);
    });

    it('is committed if its job ends before another attempt starts, so that a retry of the job skips its items', async () => {
      await stage(1, at(5, { failures: [failure] }), 0, 4);
      await stage(1, {}, 5, 7);
      await lose(false);
      expect((await s.advance(job, 'failed')).outcome).toBe('advanced');
      expect(await s.readOutput(job)).toBe(createLines(0, 4));
    });

    it('is absent if the lost attempt has sent none', async () => {
      await stage(1, {}, 0, 2);
      await lose();
      expect(await stage(2, { resumes: true })).toEqual({ outcome: 'staged' });
    });

    it('is accepted from a lost attempt, unless that has used a lock or has a successor', async () => {
      await lose(false);
      expect(await stage(1, at(1), 0, 1)).toEqual({ outcome: 'staged' });
      expect(await stage(1, at(2, { usesLocks: true }), 1, 2)).toEqual({ outcome: 'staleAttempt' });
      await lose();
      expect(await stage(1, at(3), 1, 3)).toEqual({ outcome: 'staged', isReplaced: true });
      expect(await stage(2, { resumes: true })).toEqual({ outcome: 'staged', ...at(1) });
    });

    it('must lie inside its part', async () => {
      for (const wrong of [at(11), at(4, { failures: [failure] }), at(6, { failures: [failure, failure] })])
        await expect(stage(1, wrong)).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
    });

    it('is not needed by a lost attempt that commits all items, but a part of them does not end its successor', async () => {
      await lose();
      expect((await s.commit(job, part, { done: [[0, 1]], unfinished: [[1, 10]] })).outcome).toBe('staleAttempt');
      expect((await s.commit(job, part)).outcome).toBe('committed');
    });
  });

  it('keeps neighbours that have failed in a batch together for their retry', async () => {
    const s = await given();
    const [job, part] = await s.start();
    const done = [[3, 4] as const, [6, 10] as const];
    await s.commit(job, part, { done, failed: [0, 1, 2, 4, 5], more: { isBatched: true } });
    expect(await s.open(job)).toEqual([formatPartId('map', 0, 3, 1), formatPartId('map', 4, 6, 1)]);
  });
}
