import type { NatsOptions } from '@das/messaging';
import type { Authority } from './authority.js';
import { hasPermissions, readRevocations, signAccount, signSystemUser } from './nats-claims.js';
import { createSeed, toNatsKey } from './nats-keys.js';

const systemUserMs = 3_600_000;
const triesMax = 5;

/** The result of `readNatsOptions`. */
export type NatsAddress = Pick<NatsOptions, 'url' | 'fallbackUrl' | 'tunnelPath'>;
/** Gets the signed account of the server. Returns its successor, or undefined if it needs no change. */
type Change = (stored: string) => Promise<string> | undefined;

/** The changes of this process, one after the other. Each replaces the whole account. */
let changes: Promise<unknown> = Promise.resolve();

/** Changes the account at a running server. Returns false if it needed no change. @throws Error unless the server has confirmed it. */
export function changeAccount(
  authority: Authority,
  server: NatsAddress,
  now: number,
  change: Change,
): Promise<boolean> {
  const result = changes.then(() => sendChange(authority, server, now, change));
  changes = result.catch(() => undefined);
  return result;
}

async function sendChange(
  ...[authority, { url, fallbackUrl, tunnelPath }, now, change]: Parameters<typeof changeAccount>
): Promise<boolean> {
  // The supervisor also loads this library, and needs no NATS client.
  const { connectNats } = await import('@das/messaging');
  const natsSeed = createSeed('user');
  const natsJwt = await signSystemUser(authority, toNatsKey(natsSeed), now + systemUserMs);
  const getCredential = () => ({ natsJwt, natsSeed, ca: authority.ca.certificate });
  const bus = await connectNats({ url, fallbackUrl, tunnelPath, name: 'authority', getCredential });
  const ask = async (subject: string, text = ''): Promise<string> =>
    (await bus.connection.request(`$SYS.REQ.${subject}`, text, { timeout: 10_000 })).string();
  try {
    // The account is read again after each change, because another node may have replaced it at the same time.
    for (let tries = 0; tries < triesMax; tries += 1) {
      const next = await change(await ask(`ACCOUNT.${toNatsKey(authority.nats.account)}.CLAIMS.LOOKUP`));
      if (next === undefined) return tries > 0;
      await ask('CLAIMS.UPDATE', next);
    }
    throw new Error('the server does not keep the changed account');
  } finally {
    await bus.close();
  }
}

/**
 * Permits the messages of this version at a server that an earlier version has started. The server then closes the connections of the
 * changed roles, which reconnect. No permission is removed, because nodes of two versions would replace each other's account forever.
 * Returns false if nothing was missing. @throws like {@link changeAccount}.
 */
export const addNatsPermissions = (authority: Authority, server: NatsAddress, now: number): Promise<boolean> =>
  changeAccount(authority, server, now, (stored) =>
    hasPermissions(authority, stored) ? undefined : signAccount(authority, readRevocations(authority, stored), stored),
  );
