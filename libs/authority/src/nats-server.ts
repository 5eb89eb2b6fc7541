import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { busTlsName } from '@das/contracts';
import type { Authority } from './authority.js';
import { readRevocations, signAccount, signSystem } from './nats-claims.js';
import { toNatsKey } from './nats-keys.js';
import { type Identity, createPrivateKeyPem, signCertificate, toPublicKey } from './x509.js';

/** Creates the key and certificate of the NATS server. By default it lasts as long as the CA, because the server reads it only once. */
export async function issueBusIdentity({ ca }: Authority, now: number, expiresAt = Infinity): Promise<Identity> {
  const key = createPrivateKeyPem();
  const content = { commonName: busTlsName, hosts: [busTlsName], publicKey: toPublicKey(key), now, expiresAt };
  return { key, certificate: await signCertificate(ca, { usage: 'server', ...content }) };
}

/** Paths as the NATS server sees them. */
interface NatsPaths {
  /** The server keeps the accounts with their revocations here. */
  readonly accountsFolder: string;
  readonly certificateFile: string;
  readonly keyFile: string;
}

/**
 * Returns the part of a NATS configuration that enables accounts and TLS. It contains no secret. The server prefers the newer of the account
 * in this text and the stored one. So the text takes over the revocations from `accountsFolder`, if this process can see the folder.
 * @throws Error if the stored account is unreadable, because revoked keys would become valid again.
 */
export async function renderNatsAccess(authority: Authority, paths: NatsPaths): Promise<string> {
  const [accountKey, systemKey] = [toNatsKey(authority.nats.account), toNatsKey(authority.nats.system)];
  const stored = await readFile(join(paths.accountsFolder, `${accountKey}.jwt`), 'utf8').catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    },
  );
  const account = await signAccount(authority, stored === undefined ? {} : readRevocations(authority, stored));
  const { operator, system } = await signSystem(authority);
  const text = JSON.stringify;
  return [
    `operator: ${text(operator)}`,
    `system_account: ${text(systemKey)}`,
    `resolver { type: full, dir: ${text(paths.accountsFolder)} }`,
    `resolver_preload { ${accountKey}: ${text(account)}, ${systemKey}: ${text(system)} }`,
    `tls { cert_file: ${text(paths.certificateFile)}, key_file: ${text(paths.keyFile)}, timeout: 10 }`,
  ].join('\n');
}
