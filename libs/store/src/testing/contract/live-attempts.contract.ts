/// <reference types="jest" />
import { type NewScenario, node1 } from './scenario.js';

export function liveAttemptRules(given: NewScenario): void {
  describe('findLiveAttempt', () => {
    it('returns the node of an attempt only while it is live', async () => {
      const s = await given();
      const [job, part] = await s.start();
      const find = async (attempt: number, generation = 1) =>
        (await s.store.findLiveAttempt({ job, generation, part, attempt })).node;
      expect([await find(1), await find(2), await find(1, 2)]).toEqual([node1, undefined, undefined]);
      await s.save(job, { ended: [[part, 1]] });
      expect(await find(1)).toBeUndefined();
    });

    it('returns the node of an attempt that was lost with this node, until its part has a later attempt', async () => {
      const s = await given();
      const [job, part] = await s.start();
      const attempt = { job, generation: 1, part, attempt: 1 };
      const ended = [{ ...attempt, reason: 'its node was lost', end: 'nodeLost' as const }];
      await s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended });
      expect(await s.store.findLiveAttempt(attempt)).toEqual({ node: node1 });
      await s.save(job, { attempts: [[part, 2]] });
      expect((await s.store.findLiveAttempt(attempt)).node).toBeUndefined();
    });
  });
}
