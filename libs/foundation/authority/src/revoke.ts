import { Fault } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import type { Authority } from './authority.js';
import { type NatsAddress, changeAccount } from './change-account.js';
import { readRevocations, signAccount } from './nats-claims.js';

/** The year 9999 (seconds since 1970). NATS refuses credentials that were issued before this time, so a revoked key never returns. */
export const forever = 253_402_300_799;
/** Maximum number of revocations with an end. Each takes 93 bytes of the account, which must fit into one message. */
const endingMax = 5_000;

/**
 * Revokes public NATS keys. The server closes their connections, and remembers the keys.
 * A repetition has no further effect. With `forMs`, the server may forget the keys after this time, when their credentials have expired.
 * @throws Fault BUS_UNAVAILABLE if the server has not confirmed the revocation.
 */
export async function revokeNatsKeys(
  authority: Authority,
  keys: readonly string[],
  server: NatsAddress,
  now: number,
  forMs?: number,
): Promise<void> {
  const until = forMs === undefined ? forever : Math.ceil((now + forMs) / 1_000);
  const addKeys = (stored: string): Promise<string> | undefined => {
    const revoked = readRevocations(authority, stored);
    const missing = keys.filter((key) => (forMs === undefined ? revoked[key] !== forever : !(key in revoked)));
    if (missing.length === 0) return undefined;
    const added = Object.fromEntries(missing.map((key) => [key, until]));
    return signAccount(authority, { ...dropOldRevocations(revoked, now), ...added }, stored);
  };
  await changeAccount(authority, server, now, addKeys).catch((cause: unknown) => {
    const hint = 'repeat the command when `das status` shows that NATS runs';
    throw new Fault('BUS_UNAVAILABLE', `NATS has not confirmed the revocation: ${getErrorMessage(cause)}`, {
      hint,
      cause,
    });
  });
}

/** Returns the revocations that must stay. Their values are their ends (seconds since 1970), and `now` is in ms. */
function dropOldRevocations(revoked: Readonly<Record<string, number>>, now: number): Record<string, number> {
  const current = Object.entries(revoked).filter(([, until]) => until * 1_000 > now);
  const permanent = current.filter(([, until]) => until === forever).length;
  return Object.fromEntries(current.sort(([, one], [, other]) => other - one).slice(0, permanent + endingMax));
}
