import { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import type { NodeCredential } from '@das/contracts';
import { tryOr } from '@das/kernel';
import type { Authority } from './authority.js';
import { checkTlsNames, isTlsName } from './names.js';
import {
  type CredentialParameters,
  createNodeKeys,
  issueNodeCredential,
  toNodeCredential,
} from './node-credentials.js';

const interfacesMax = 32;
/** A start uses a credential again during this share of its lifetime. A new one needs the certificate library. */
const reusedShare = 1 / 3;

/** Returns the names and addresses under which clients reach a server of this machine. `given` are the ones that the user has named. */
export async function listOwnHosts(bind: string, given: readonly string[]): Promise<string[]> {
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list?.map(({ address }) => address) ?? []);
  const bound = ['0.0.0.0', '::'].includes(bind) ? addresses.slice(0, interfacesMax) : await addAddress(bind);
  return [...[hostname(), 'localhost', '127.0.0.1', '::1', ...bound].filter(isTlsName), ...given];
}

/** A server that is bound to a name announces its address, so its certificate needs both. */
async function addAddress(bind: string): Promise<string[]> {
  const { address } = await lookup(bind).catch(() => ({ address: bind }));
  return [...new Set([bind, address])];
}

/**
 * Issues the credential of a node that has the authority. Returns its `earlier` credential if that is recent and has the same content.
 * Otherwise the node keeps only its keys. @throws Fault.
 */
export async function issueOwnCredential(
  authority: Authority,
  node: { readonly name: string; readonly hosts: readonly string[]; readonly earlier: NodeCredential | undefined },
  terms: CredentialParameters,
): Promise<NodeCredential> {
  const { name, hosts, earlier } = node;
  const kept = earlier?.ca === authority.ca.certificate && earlier.role === 'authority' ? earlier : undefined;
  if (kept?.name === name && matchesCredentialParameters(kept, terms) && hasHosts(kept, [name, ...hosts])) return kept;
  const keys = await createNodeKeys(name, hosts, { natsSeed: kept?.natsSeed, tlsKey: kept?.tls?.key });
  const { natsKey, certificateRequest } = keys;
  const issued = await issueNodeCredential(authority, { name, role: 'authority', natsKey, certificateRequest }, terms);
  return toNodeCredential(issued, keys);
}

function matchesCredentialParameters(
  credential: NodeCredential,
  { now, lifetimeMs, like }: CredentialParameters,
): boolean {
  const { issuedAt, expiresAt, variablesKey, natsJwt, busToken } = credential;
  const isRecent = expiresAt - issuedAt === lifetimeMs && now >= issuedAt && now < issuedAt + lifetimeMs * reusedShare;
  const hasSameBus = (natsJwt === undefined) === (like.natsJwt === undefined) && busToken === like.busToken;
  return isRecent && hasSameBus && variablesKey === like.variablesKey;
}

/** Returns whether the certificate has exactly these hosts. */
function hasHosts({ tls }: NodeCredential, hosts: readonly string[]): boolean {
  const certificate = tls && tryOr(() => new X509Certificate(tls.certificate), undefined);
  const names = checkTlsNames(hosts);
  if (certificate?.subjectAltName?.split(', ').length !== names.length) return false;
  return names.every((name) => (isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name)));
}
