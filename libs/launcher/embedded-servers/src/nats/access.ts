import { createHash } from 'node:crypto';
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Authority } from '@das/authority';
import { listPermissions, softwareVersion } from '@das/contracts';
import { replaceFile } from '@das/platform/basics';

const read = (file: string): Promise<string> => readFile(file, 'utf8').catch(() => '');
const list = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);

/**
 * Writes the identity of a stopped NATS server to its folder. Returns the part of its configuration that enables accounts and TLS.
 * Signing is slow, so the result of the last start serves while its inputs are the same. `now`: ms since 1970. @throws file system errors.
 */
export async function prepareNatsAccess(authority: Authority, folder: string, now: number): Promise<string> {
  const keyFile = join(folder, 'bus.key');
  const certificateFile = join(folder, 'bus.crt');
  const paths = { accountsFolder: join(folder, 'accounts'), keyFile, certificateFile };
  const createStamp = async (): Promise<string> => {
    const permissions = Object.keys(authority.nats.roles).map((role) => listPermissions(role as 'client'));
    const files = await Promise.all([read(keyFile), read(certificateFile), list(join(folder, 'revoked'))]);
    const inputs = JSON.stringify([softwareVersion, authority, permissions, paths, files]);
    return `# ${createHash('sha256').update(inputs).digest('hex')}\n`;
  };
  const file = join(folder, 'access.conf');
  const last = await read(file);
  if (last && last.startsWith(await createStamp()) && (await hasStoredAccounts(last, paths.accountsFolder)))
    return last;
  const library = await import('@das/authority');
  const { key, certificate } = await library.issueBusIdentity(authority, now);
  await Promise.all([replaceFile(keyFile, key), replaceFile(certificateFile, certificate)]);
  const rendered = await library.renderNatsAccess(
    authority,
    paths,
    await library.recoverRevokedKeys(authority, folder),
  );
  const access = `${await createStamp()}${rendered}`;
  await replaceFile(file, access);
  return access;
}

/** Returns false if the server has stored an account that the configuration lacks: a damaged one, or one with further revocations. */
async function hasStoredAccounts(access: string, folder: string): Promise<boolean> {
  const stored = await Promise.all((await list(folder)).map((name) => read(join(folder, name))));
  return stored.every((jwt) => access.includes(JSON.stringify(jwt)));
}
