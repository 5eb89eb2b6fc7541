import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ServerMember, busTlsName } from '@das/contracts';
import { ignoreMissing } from '@das/kernel';
import type { Authority } from './authority.js';
import { isSameAccount, readRevocations, signAccount, signSystem } from './nats-claims.js';
import { toNatsKey } from './nats-keys.js';
import { forever } from './revoke.js';
import { listOwnHosts } from './own-credential.js';
import { type Identity, createCa, createPrivateKeyPem, signCertificate, toPublicKey } from './x509.js';

/** Creates the key and certificate of the NATS server. By default it lasts as long as the CA, because the server reads it only once. */
export async function issueBusIdentity({ ca }: Authority, now: number, expiresAt = Infinity): Promise<Identity> {
  const key = createPrivateKeyPem();
  const content = { commonName: busTlsName, hosts: [busTlsName], publicKey: toPublicKey(key), now, expiresAt };
  return { key, certificate: await signCertificate(ca, { usage: 'server', ...content }) };
}

/** Creates the identity with which the servers of a NATS cluster recognize each other. Its CA signs nothing else, so no client can pose as a server. */
export async function issueRouteIdentity(hosts: readonly string[], now: number): Promise<Identity & { ca: string }> {
  const ca = await createCa('DAS routes', now);
  const key = createPrivateKeyPem();
  const content = { commonName: 'routes', hosts, publicKey: toPublicKey(key), now, expiresAt: Infinity };
  return { key, certificate: await signCertificate(ca, { usage: 'peer', ...content }), ca: ca.certificate };
}

/** Creates the CA of the server machines. It is not the CA of the cluster, because etcd accepts every certificate of its CA. */
export const createServerCa = (now: number): Promise<Identity> => createCa('DAS servers', now);

/** Creates the identity of a server machine for etcd, Patroni, Postgres and the routes of NATS. It lasts as long as the CA. */
export async function issueServerIdentity(
  ca: Identity,
  { name, address }: ServerMember,
  now: number,
): Promise<Identity> {
  const key = createPrivateKeyPem();
  // etcd also checks the address from which a peer connects, which can be any address of its machine. The driver of Postgres for Node.js
  // checks the name `localhost` instead of an IP address.
  const content = {
    commonName: name,
    hosts: [...new Set(await listOwnHosts('0.0.0.0', [address]))],
    publicKey: toPublicKey(key),
    now,
  };
  return { key, certificate: await signCertificate(ca, { usage: 'peer', expiresAt: Infinity, ...content }) };
}

/** Returns the permanently revoked keys in the account that a NATS server has stored in this folder. @throws Error if it is unreadable. */
export const listRevokedKeys = async (authority: Authority, folder: string): Promise<string[]> =>
  (await readStoredAccounts(authority, [folder]))
    .flatMap((jwt) => Object.entries(readRevocations(authority, jwt)))
    .flatMap(([key, until]) => (until === forever ? key : []));

/** Returns the accounts of this authority that NATS servers have stored in these folders. @throws Error if one is unreadable. */
export async function readStoredAccounts({ nats }: Authority, folders: readonly string[]): Promise<string[]> {
  const read = (folder: string) =>
    readFile(join(folder, `${toNatsKey(nats.account)}.jwt`), 'utf8').catch(ignoreMissing);
  return (await Promise.all(folders.map(read))).filter((text) => text !== undefined);
}

/** Paths as the NATS server sees them. */
interface NatsPaths {
  /** The server keeps the accounts with their revocations here. */
  readonly accountsFolder: string;
  /** The folders of the other servers of its cluster, which may know further revocations. */
  readonly otherFolders?: readonly string[];
  readonly certificateFile: string;
  readonly keyFile: string;
}

/**
 * Returns the part of a NATS configuration that enables accounts and TLS. It contains no secret. The server prefers the newer of the account
 * in this text and the stored one. So the text takes over the revocations from `accountsFolder`, if this process can see the folder.
 * It also revokes `revokedKeys`.
 * @throws Error if the stored account is unreadable, because revoked keys would become valid again.
 */
export async function renderNatsAccess(
  authority: Authority,
  paths: NatsPaths,
  revokedKeys: readonly string[] = [],
): Promise<string> {
  const accountKey = toNatsKey(authority.nats.account);
  const systemKey = toNatsKey(authority.nats.system);
  const stored = await readStoredAccounts(authority, [paths.accountsFolder, ...(paths.otherFolders ?? [])]);
  const revocations = stored.flatMap((jwt) => Object.entries(readRevocations(authority, jwt)));
  for (const key of revokedKeys) revocations.push([key, forever]);
  const signed = await signAccount(authority, Object.fromEntries(revocations));
  // A new signature would also replace the account of the other servers, which may have revoked keys while this one was stopped.
  const account = stored.find((jwt) => isSameAccount(jwt, signed)) ?? signed;
  const { operator, system } = await signSystem(authority);
  const text = JSON.stringify;
  return [
    `operator: ${text(operator)}`,
    `system_account: ${text(systemKey)}`,
    `resolver { type: full, dir: ${text(paths.accountsFolder)}, interval: "2s" }`,
    `resolver_preload { ${accountKey}: ${text(account)}, ${systemKey}: ${text(system)} }`,
    `tls { cert_file: ${text(paths.certificateFile)}, key_file: ${text(paths.keyFile)}, timeout: 10 }`,
  ].join('\n');
}
