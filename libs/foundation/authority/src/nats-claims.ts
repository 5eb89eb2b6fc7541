// The only file that uses the library for the claims (JWTs) of NATS.
import { isDeepStrictEqual } from 'node:util';
import { type Permissions, listPermissions } from '@das/contracts';
import { tryOr } from '@das/kernel';
import {
  type Account,
  type SigningKey,
  decode,
  encodeAccount,
  encodeOperator,
  encodeUser,
  fmtCreds,
  newScopedSigner,
} from '@nats-io/jwt';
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

/** Returns whether a credential ends at `expiresAt` (ms since 1970), and has the signer and the key of an earlier one. Never throws. */
export function isRenewedUser(jwt: string, earlier: string, expiresAt: number): boolean {
  try {
    const claims = decode(jwt);
    const { iss, sub } = decode(earlier);
    return claims.iss === iss && claims.sub === sub && claims.exp === toSeconds(expiresAt);
  } catch {
    return false;
  }
}

/** The revoked public keys. Each has the time until which credentials for it are refused (seconds since 1970). */
export type Revocations = Readonly<Record<string, number>>;

const unlimited = { subs: -1, data: -1, payload: -1 };
const limits = { ...unlimited, conn: -1, leaf: 0, imports: -1, exports: -1, wildcards: true };

/**
 * Signs the account of the cluster, with the permissions of this version. No role has the permission `resp` of NATS. It permits the reply
 * subject of any received message, so a node could send itself a message and then publish on a subject of its choice.
 * The roles also keep the permissions that they have in the signed account `earlier`.
 */
export function signAccount({ nats }: Authority, revocations: Revocations, earlier?: string): Promise<string> {
  const signing_keys = Object.entries(nats.roles).map(([role, seed]) => {
    const own = listPermissions(role as BusRole);
    const { publish, subscribe } = earlier === undefined ? own : joinPermissions(own, readPermissions(earlier, role));
    return newScopedSigner(toNatsKey(seed), role, {
      pub: { allow: publish },
      sub: { allow: subscribe },
      // The library would add its default.
      resp: undefined,
      ...unlimited,
    });
  });
  const account = { limits, signing_keys, revocations };
  return encodeAccount('das', toNatsKey(nats.account), account, { signer: toKeyPair(nats.operator) });
}

function readPermissions(jwt: string, role: string): Permissions {
  const scopes = decode<Account>(jwt).nats.signing_keys as SigningKey[];
  const { pub, sub } = scopes.find((scope) => scope.role === role)?.template ?? {};
  return { publish: pub?.allow ?? [], subscribe: sub?.allow ?? [] };
}

const joinPermissions = (one: Permissions, other: Permissions): Permissions => ({
  publish: [...new Set([...one.publish, ...other.publish])].sort(),
  subscribe: [...new Set([...one.subscribe, ...other.subscribe])].sort(),
});

/** Returns whether a signed account gives each role at least the permissions of this version. */
export const hasPermissions = ({ nats }: Authority, jwt: string): boolean =>
  Object.keys(nats.roles).every((role) => {
    const given = readPermissions(jwt, role);
    const { publish, subscribe } = listPermissions(role as BusRole);
    return (
      publish.every((one) => given.publish.includes(one)) && subscribe.every((one) => given.subscribe.includes(one))
    );
  });

/** Returns whether the text of an account is complete and matches its signature. */
export function isIntactAccount(jwt: string): boolean {
  return tryOr(() => decode<Account>(jwt), undefined) !== undefined;
}

/** Returns the revocations of a signed account. @throws Error unless this authority has signed it. */
export function readRevocations({ nats }: Authority, jwt: string): Revocations {
  const claims = decode<Account>(jwt);
  if (claims.iss !== toNatsKey(nats.operator)) throw new Error('the NATS account belongs to another authority');
  return claims.nats.revocations ?? {};
}

/** Returns whether two signed accounts have the same permissions and revocations. */
export const isSameAccount = (one: string, other: string): boolean =>
  isDeepStrictEqual(decode<Account>(one).nats, decode<Account>(other).nats);

/** Signs the operator, and the account in which the server accepts changes. */
export async function signSystem({ nats }: Authority): Promise<{ operator: string; system: string }> {
  const signer = toKeyPair(nats.operator);
  const system = toNatsKey(nats.system);
  return {
    operator: await encodeOperator('das', signer, { system_account: system }),
    system: await encodeAccount('SYS', system, { limits }, { signer }),
  };
}

/** Signs a credential that may change accounts at the server. */
export const signSystemUser = ({ nats }: Authority, natsKey: string, expiresAt: number): Promise<string> =>
  encodeUser('authority', natsKey, toKeyPair(nats.system), {}, { exp: toSeconds(expiresAt) });

/** Signs a credential that may use every subject of the cluster's account. It stands for the token of a loopback cluster. */
export const signTokenUser = ({ nats }: Authority, natsKey: string): Promise<string> =>
  encodeUser('token', natsKey, toKeyPair(nats.account), {});

/** Returns the content of a `.creds` file, which all NATS clients read. */
export const formatCreds = (jwt: string, natsSeed: string): Uint8Array => fmtCreds(jwt, toKeyPair(natsSeed));

const decodeCreds = (text: string) => tryOr(() => decode(/^eyJ\S+/m.exec(text)?.[0] ?? ''), undefined);

/** Returns the public key in the text of a `.creds` file, or undefined if the text has another format. */
export const readCredsKey = (text: string): string | undefined => decodeCreds(text)?.sub;

/** Returns whether one of the roles of this authority has signed the text of a `.creds` file. */
export function isCredsOf({ nats }: Authority, text: string): boolean {
  const signer = decodeCreds(text)?.iss;
  return Object.values(nats.roles).some((seed) => toNatsKey(seed) === signer);
}
