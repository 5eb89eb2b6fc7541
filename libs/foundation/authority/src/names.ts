import { isIP } from 'node:net';
import { Fault } from '@das/contracts';

const tlsNamesMax = 64;
const hostName = /^(?=.{1,253}$)[a-z0-9_-]{1,64}(\.[a-z0-9_-]{1,63})*$/;
const reservedName = /(^|\.)das\.internal$/;

/** Creates the error for a request that the authority refuses. */
export const createRefusal = (reason: string, hint?: string): Fault => new Fault('REQUEST_INVALID', reason, { hint });

/** Checks the name of a sender. NATS inserts it into permissions, so the name `*` could send as every node. @throws Fault. */
export function checkSenderName(name: string): string {
  if (/^[A-Za-z0-9_-]{1,64}$/.test(name)) return name;
  throw createRefusal(
    `a credential needs a name of 1 to 64 of A-Z a-z 0-9 _ -, not ${JSON.stringify(name.slice(0, 80))}`,
  );
}

/** Returns whether the certificate of a node may contain this host name or address. */
export const isTlsName = (name: string): boolean =>
  (isIP(name) !== 0 && !name.includes('%')) ||
  (hostName.test(name.toLowerCase()) && !reservedName.test(name.toLowerCase()));

/** Returns the names in lower case, without duplicates. @throws Fault for a wildcard, a name of the cluster itself, or too many names. */
export function checkTlsNames(names: readonly string[]): string[] {
  const refused = names.find((name) => !isTlsName(name));
  if (refused !== undefined)
    throw createRefusal(
      `the certificate of a node cannot contain the name ${JSON.stringify(refused.slice(0, 80))}`,
      'use a host name or an IP address, without wildcards and not below das.internal',
    );
  const unique = [...new Set(names.map((name) => name.toLowerCase()))];
  if (unique.length > tlsNamesMax) throw createRefusal(`a certificate can have at most ${tlsNamesMax} names`);
  return unique;
}
