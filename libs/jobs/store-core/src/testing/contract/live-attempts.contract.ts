/// <reference types="jest" />
import { partIdSchema } from '@das/contracts';
import { type NewScenario, node1 } from './scenario.js';

export function liveAttemptRules(given: NewScenario): void {
  describe('findLiveAttempt', () => {
    it('returns the node of an attempt only while it is live', async () => {
      const s = await given();
      const [job, part] = await s.start();
      const find = async (attempt: number, generation = 1) =>
        (await s.store.findLiveAttempt({ job, generation, part, attempt })).node;
      expect(await find(1)).toEqual(node1);
      expect(await find(2)).toBeUndefined();
      expect(await find(1, 2)).toBeUndefined();
      await s.save(job, { ended: [[part, 1]] });
      expect(await find(1)).toBeUndefined();
    });

    it('answers for several attempts, even if some of them cannot exist', async () => {
      const s = await given();
      const [job, part] = await s.start();
      const invented = [`map:0-${'9'.repeat(30)}`, 'map:0-1~99999'].map((id) => ({ part: partIdSchema.parse(id) }));
      const attempts = [...invented, { generation: 2 ** 50 }, {}, { attempt: 2 }].map((fields) => ({
        generation: 1,
        part,
        attempt: 1,
        ...fields,
      }));
      expect(await s.store.findLiveAttempts({ job, attempts })).toEqual({ nodes: [null, null, null, node1, null] });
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
