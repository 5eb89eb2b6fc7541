/// <reference types="jest" />
import { sessionLimits } from '@das/contracts';
import type { NewScenario, Scenario } from './scenario.js';

const toHash = (n: number): string => n.toString(16).padStart(64, '0');
const tokenHash = 'a'.repeat(64);
const otherTokenHash = 'b'.repeat(64);

export function sessionRules(given: NewScenario): void {
  describe('sessions', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
      await s.store.setClusterToken(tokenHash);
    });
    const start = (n: number, change = {}) =>
      s.store.startSession({ hash: toHash(n), tokenHash, validMs: sessionLimits.ticketMs, ...change });
    const exists = async (n: number) => (await s.other.findSession({ hash: toHash(n) })).session !== undefined;
    const redeem = async (n: number) =>
      (await (n % 2 ? s.store : s.other).redeemTicket({ ticket: toHash(99), hash: toHash(n) })).session;

    it('start only with the hash of a token, and end when it is replaced', async () => {
      expect(await start(1)).toMatchObject({ session: { tokenId: 'cluster' } });
      expect(await start(2, { tokenHash: otherTokenHash })).toEqual({});
      await s.store.setClusterToken(otherTokenHash);
      expect(await exists(1)).toBe(false);
      expect(await exists(2)).toBe(false);
    });

    it('replace a ticket for one of twenty requests, which can be repeated', async () => {
      await start(99);
      const replies = await Promise.all(Array.from({ length: 20 }, (_, n) => redeem(n)));
      expect(replies.filter(Boolean)).toHaveLength(1);
      expect((await redeem(replies.findIndex(Boolean)))?.leftMs).toBeGreaterThan(sessionLimits.ticketMs);
    });

    it('expire, also as tickets', async () => {
      await start(99, { validMs: 0 });
      expect(await exists(99)).toBe(false);
      expect(await redeem(1)).toBeUndefined();
    });

    it('end alone or all together', async () => {
      await Promise.all([start(1), start(2)]);
      await s.store.endSessions({ hash: toHash(1) });
      expect(await exists(1)).toBe(false);
      expect(await exists(2)).toBe(true);
      await s.store.endSessions({ hash: 'all' });
      expect(await exists(2)).toBe(false);
    });

    it('are limited for each token', async () => {
      await start(0);
      for (let n = 1; n <= sessionLimits.perTokenMax; n += 1) await start(n, { validMs: sessionLimits.sessionMs });
      expect(await exists(0)).toBe(false);
      expect(await exists(1)).toBe(true);
    });
  });
}
