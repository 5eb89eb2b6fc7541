/// <reference types="jest" />
import { limits } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { type NewScenario, node1, node2, type Scenario } from './scenario.js';

export function termRules(given: NewScenario): void {
  describe('terms', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('are granted to one of twenty claims', async () => {
      const { term } = await s.store.currentTerm({});
      const claims = Array.from({ length: 20 }, (_, i) =>
        (i % 2 ? s.store : s.other).claimTerm({ node: parseNodeId(`node-${i}`), above: term }),
      );
      const replies = await Promise.all(claims);
      const winners = replies.flatMap(({ granted }, i) => (granted ? [`node-${i}`] : []));
      expect(winners).toHaveLength(1);
      expect(replies.every((reply) => reply.term === term + 1 && reply.leader === winners[0])).toBe(true);
      expect(await s.store.currentTerm({})).toMatchObject({ term: term + 1, leader: winners[0] });
    });

    it('return the same reply to a repeated claim, and reject a claim of an earlier term', async () => {
      const above = s.term;
      const granted = { term: above + 1, leader: node2, granted: true };
      for (const _ of [1, 2]) expect(await s.store.claimTerm({ node: node2, above })).toEqual(granted);
      expect(await s.store.claimTerm({ node: node1, above })).toEqual({ ...granted, granted: false });
      await s.store.claimTerm({ node: node1, above: above + 1 });
      expect((await s.store.claimTerm({ node: node2, above })).granted).toBe(false);
    });

    it('are granted with ifExpired only after the last renewal has expired, and then to one of twenty claims', async () => {
      const claim = { node: node2, above: s.term, ifExpired: true };
      await s.locks?.pass(limits.termLeaseMs);
      await s.store.renewTerm({ node: node1, term: s.term });
      expect(await s.other.claimTerm(claim)).toEqual({ term: s.term, leader: node1, granted: false });
      await s.locks?.pass(limits.termLeaseMs);
      const replies = await Promise.all(
        Array.from({ length: 20 }, (_, i) =>
          (i % 2 ? s.store : s.other).claimTerm({ ...claim, node: parseNodeId(`n${i}`) }),
        ),
      );
      expect(replies.filter(({ granted }) => granted)).toMatchObject([{ term: s.term + 1 }]);
      expect((await s.store.claimTerm({ ...claim, above: s.term + 1 })).granted).toBe(false);
    });

    it('are not renewed by a rejected claim', async () => {
      await s.store.renewTerm({ node: node1, term: s.term });
      await s.locks?.pass(100);
      await s.store.claimTerm({ node: node2, above: s.term, ifExpired: true });
      expect((await s.store.currentTerm({})).renewedAgoMs).toBeGreaterThanOrEqual(100);
    });

    it('expire if the clock of the store is set back', async () => {
      await s.locks?.pass(-3_600_000);
      expect((await s.store.claimTerm({ node: node2, above: s.term, ifExpired: true })).granted).toBe(true);
    });

    it('are renewed only for the holder of the current term', async () => {
      expect(await s.store.renewTerm({ node: node1, term: s.term })).toEqual({
        term: s.term,
        leader: node1,
        held: true,
      });
      expect((await s.store.renewTerm({ node: node2, term: s.term })).held).toBe(false);
      const old = s.term;
      await s.lead(node2);
      expect(await s.store.renewTerm({ node: node1, term: old })).toEqual({ term: s.term, leader: node2, held: false });
      expect((await s.store.currentTerm({})).renewedAgoMs).toBeGreaterThanOrEqual(0);
    });
  });
}
