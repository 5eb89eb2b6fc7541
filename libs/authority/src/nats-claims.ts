// The only file that uses the library for the claims (JWTs) of NATS.
import { encodeUser } from '@nats-io/jwt';
import type { Authority, BusRole } from './authority.js';
import { checkSenderName, createRefusal } from './names.js';
import { isUserKey, toKeyPair, toNatsKey } from './nats-keys.js';

/** The holder of a NATS credential. */
export interface NatsUser {
  /** The sender in all subjects. */
  readonly name: string;
  readonly role: BusRole;
  /** The public key. */
  readonly natsKey: string;
  /** ms since 1970. If it is omitted, the credential is valid until it is revoked. */
  readonly expiresAt?: number | undefined;
}

const toSeconds = (ms: number): number => Math.ceil(ms / 1000);

/** Signs the credential of a user. It has no permissions of its own, so it gets the current ones of its role. @throws Fault. */
export async function signUser({ nats }: Authority, { name, role, natsKey, expiresAt }: NatsUser): Promise<string> {
  if (!isUserKey(natsKey)) throw createRefusal('natsKey must be the public NATS key of a user, which begins with U');
  const options = { scopedUser: true, ...(expiresAt !== undefined && { exp: toSeconds(expiresAt) }) };
  const user = { issuer_account: toNatsKey(nats.account) };
  return encodeUser(checkSenderName(name), natsKey, toKeyPair(nats.roles[role]), user, options);
}
