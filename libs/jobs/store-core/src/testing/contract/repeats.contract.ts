/// <reference types="jest" />
import { type RepeatCause, formatPartId } from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import { type NewScenario, type Scenario, createJobSpec, node1 } from './scenario.js';

export function repeatRules(given: NewScenario): void {
  describe('the repeats of a job', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    const start = (job: JobId, part: PartId, attempt: number, repeat: RepeatCause) =>
      s.store.savePlan({
        leaderRef: s.leaderRef(),
        parts: [],
        cuts: [],
        attempts: [{ job, generation: 1, part, attempt, node: node1, repeat }],
        ended: [],
      });
    const list = async (job: JobId, from = 0): Promise<string[]> =>
      (await s.store.listRepeats({ job, kind: 'map', from, limit: 9 })).repeats.map(
        (one) => `${one.from}-${one.to} ${one.cause}`,
      );

    it('count each item once, under its first cause', async () => {
      const job = await s.create();
      const [first, second] = await s.assign(job, [0, 4, 10]);
      await s.commit(job, first!, { done: [[0, 3]], failed: [3] });
      await start(job, formatPartId('map', 3, 4, 1), 1, 'retry');
      for (const attempt of [2, 2, 3]) await start(job, second!, attempt, 'lost');
      await s.commit(job, second!, { done: [[4, 9]], failed: [9] }, 3);
      await start(job, formatPartId('map', 9, 10, 1), 1, 'retry');
      expect((await s.store.getJob({ job })).job?.repeated).toEqual({ byCause: { retry: 1, lost: 6 } });
      expect(await list(job)).toEqual(['3-4 retry', '4-10 lost']);
      expect(await list(job, 5)).toEqual(['4-10 lost']);
      expect(await list(job, 10)).toEqual([]);
    });

    it('stay with the open parts whose items may have had effects', async () => {
      const [job, part] = await s.start(createJobSpec({ options: { retries: 1 } }));
      const unfinished = [
        { from: 4, to: 6, begun: 'failed' as const },
        { from: 6, to: 8, begun: 'lost' as const },
        { from: 8, to: 10 },
      ];
      await s.commit(job, part, { done: [[0, 3]], failed: [3], more: { mayHaveEffects: true, unfinished } });
      const { parts } = await s.store.loadParts({ job, generation: 1 });
      expect(parts.map(({ from, tries, repeat }) => [from, tries, repeat])).toEqual([
        [3, 1, 'retry'],
        [4, 1, 'retry'],
        [6, 0, 'lost'],
        [8, 0, undefined],
      ]);
    });
  });
}
