/// <reference types="jest" />
import { revokedKeptMs } from '@das/contracts';
import type { NewScenario, Scenario } from './scenario.js';

/** A time that no clock of a test reaches (ms since 1970). */
const until = 2 ** 45;

export function credentialRules(given: NewScenario): void {
  describe('credentials', () => {
    let s: Scenario;
    beforeEach(async () => void (s = await given()));

    it('are revoked first by one of twenty requests, which gets the same reply if it is repeated', async () => {
      const revoke = (n: number) => (n % 2 ? s.store : s.other).revokeCredential({ id: 'a', request: `r${n}`, until });
      const replies = await Promise.all(Array.from({ length: 20 }, (_, n) => revoke(n)));
      expect(replies.filter(({ isFirst }) => isFirst)).toHaveLength(1);
      expect(await revoke(replies.findIndex(({ isFirst }) => isFirst))).toEqual({ isFirst: true });
      expect(await s.other.checkCredential({ id: 'a' })).toEqual({ isRevoked: true });
      expect(await s.other.checkCredential({ id: 'b' })).toEqual({ isRevoked: false });
    });

    it('are forgotten a day after they have expired', async () => {
      await s.store.revokeCredential({ id: 'valid', request: 'r', until });
      await s.store.revokeCredential({ id: 'expired', request: 'r', until: 0 });
      await s.locks!.pass(revokedKeptMs + 1);
      await s.store.revokeCredential({ id: 'next', request: 'r', until });
      expect(await s.store.checkCredential({ id: 'expired' })).toEqual({ isRevoked: false });
      expect(await s.store.checkCredential({ id: 'valid' })).toEqual({ isRevoked: true });
    });
  });
}
