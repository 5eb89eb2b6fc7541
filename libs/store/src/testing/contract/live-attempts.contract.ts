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
  });
}
