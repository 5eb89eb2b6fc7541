import { Fault } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import type { NatsOptions } from '@das/messaging';
import type { Authority } from './authority.js';
import { readRevocations, signAccount, signSystemUser } from './nats-claims.js';
import { createSeed, toNatsKey } from './nats-keys.js';

/** The year 9999 (seconds since 1970). NATS refuses credentials that were issued before this time, so a revoked key never returns. */
export const forever = 253_402_300_799;
const systemUserMs = 3_600_000;
const triesMax = 5;
/** Maximum number of revocations with an end. Each takes 93 bytes of the account, which must fit into one message. */
const endingMax = 5_000;

/** The changes of this process, one after the other. Each replaces the whole account. */
let changes: Promise<unknown> = Promise.resolve();

/**
 * Revokes public NATS keys. The server closes their connections, and remembers the keys. `server` is the result of `readNatsOptions`.
 * A repetition has no further effect. With `forMs`, the server may forget the keys after this time, when their credentials have expired.
 * @throws Fault BUS_UNAVAILABLE if the server has not confirmed the revocation.
 */
export function revokeNatsKeys(
  authority: Authority,
  keys: readonly string[],
  server: Pick<NatsOptions, 'url' | 'fallbackUrl' | 'tunnelPath'>,
  now: number,
  forMs?: number,
): Promise<void> {
  const change = changes.then(() => revoke(authority, keys, server, now, forMs));
  changes = change.catch(() => undefined);
  return change.catch((cause: unknown) => {
    const hint = 'repeat the command when `das status` shows that NATS runs';
    throw new Fault('BUS_UNAVAILABLE', `NATS has not confirmed the revocation: ${getErrorMessage(cause)}`, {
      hint,
      cause,
    });
  });
}

async function revoke(
  ...[authority, keys, { url, fallbackUrl, tunnelPath }, now, forMs]: Parameters<typeof revokeNatsKeys>
): Promise<void> {
  // The supervisor also loads this library, and needs no NATS client.
  const { connectNats } = await import('@das/messaging');
  const natsSeed = createSeed('user');
  const natsJwt = await signSystemUser(authority, toNatsKey(natsSeed), now + systemUserMs);
  const getCredential = () => ({ natsJwt, natsSeed, ca: authority.ca.certificate });
  const bus = await connectNats({ url, fallbackUrl, tunnelPath, name: 'authority', getCredential });
  const ask = async (subject: string, text = ''): Promise<string> =>
    (await bus.connection.request(`$SYS.REQ.${subject}`, text, { timeout: 10_000 })).string();
  const until = forMs === undefined ? forever : Math.ceil((now + forMs) / 1_000);
  try {
    // The account is read again after each change, because another node may have replaced it at the same time.
    for (let tries = 0; tries < triesMax; tries += 1) {
      const revoked = readRevocations(
        authority,
        await ask(`ACCOUNT.${toNatsKey(authority.nats.account)}.CLAIMS.LOOKUP`),
      );
      const missing = keys.filter((key) => (forMs === undefined ? revoked[key] !== forever : !(key in revoked)));
      if (missing.length === 0) return;
      const added = Object.fromEntries(missing.map((key) => [key, until]));
      await ask('CLAIMS.UPDATE', await signAccount(authority, { ...dropOldRevocations(revoked, now), ...added }));
    }
    throw new Error('the server does not keep the changed account');
  } finally {
    await bus.close();
  }
}

/** Returns the revocations that must stay. Their values are their ends (seconds since 1970), and `now` is in ms. */
function dropOldRevocations(revoked: Readonly<Record<string, number>>, now: number): Record<string, number> {
  const current = Object.entries(revoked).filter(([, until]) => until * 1_000 > now);
  const permanent = current.filter(([, until]) => until === forever).length;
  return Object.fromEntries(current.sort(([, one], [, other]) => other - one).slice(0, permanent + endingMax));
}
