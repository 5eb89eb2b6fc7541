import { existsSync, readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import {
  type Authority,
  createClientKeys,
  createNatsKeys,
  formatCreds,
  issueClientCertificate,
  issueNatsCredential,
  loadAuthority,
} from '@das/authority';
import type { ClusterClient } from '@das/api-client';
import { type TokenRecord, api } from '@das/contracts';
import { createFile } from '@das/atomic-fs';
import { getAuthorityFile, resolveHomes } from '@das/cluster-home';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';

/**
 * Checks that this machine can issue a client certificate, and that no file would be overwritten. Returns the function that writes the
 * files for a token to the current folder.
 * @throws UsageError; ProblemError if the cluster has no CA.
 */
export async function prepareCertificate(
  context: Context,
  client: ClusterClient,
  user: string,
): Promise<(token: TokenRecord) => Promise<void>> {
  const { io, clock } = context;
  const authority = await loadClusterAuthority(context, client, '--certificate');
  const ca = authority.ca.certificate;
  const toPath = (name: string): string => join(io.cwd, basename(name));
  const certificatePath = toPath(`${user}.crt`);
  const keyPath = toPath(`${user}.key`);
  const caPath = toPath('ca.crt');
  const hasCa = existsSync(caPath) && readFileSync(caPath, 'utf8') === ca;
  const taken = [certificatePath, keyPath, ...(hasCa ? [] : [caPath])].find((path) => existsSync(path));
  if (taken !== undefined)
    throw new UsageError(`${taken} exists`, { hint: 'move it, or run the command in another folder' });
  return async ({ id: tokenId, expiresAt }) => {
    const { key, certificateRequest } = await createClientKeys();
    const certificate = await issueClientCertificate(authority, {
      tokenId,
      expiresAt,
      certificateRequest,
      now: clock.now(),
    });
    await createFile(keyPath, key);
    await createFile(certificatePath, certificate, 0o666);
    if (!hasCa) await createFile(caPath, ca, 0o666);
    context.note(`wrote ${user}.crt, ${user}.key and ca.crt for gRPC`);
  };
}

/** Loads the authority of the client's cluster from this machine, for the named option. @throws UsageError if it is not here. */
export async function loadClusterAuthority(
  { io, options }: Context,
  client: ClusterClient,
  option: string,
): Promise<Authority> {
  const ca = await (await client.open(api.getCa, {})).text();
  const file = getAuthorityFile(resolveHomes(options, io).up, io.env);
  const authority = existsSync(file) ? await loadAuthority(file) : undefined;
  if (authority?.ca.certificate !== ca)
    throw new UsageError(`${option} needs the authority of the cluster, which is not in ${file}`, {
      hint: 'run the command on the machine that has run `das up`, or set DAS_AUTHORITY',
    });
  return authority;
}

/**
 * Checks that this machine can issue a NATS credential. Returns its key, and the function that writes it to `file`, or for `-` to the
 * standard output.
 * @throws UsageError.
 */
export async function prepareNatsCredential(
  context: Context,
  client: ClusterClient,
  file: string,
): Promise<{ natsKey: string; write(token: TokenRecord): Promise<void> }> {
  const authority = await loadClusterAuthority(context, client, '--nats-credential');
  const path = file === '-' ? undefined : resolve(context.io.cwd, file);
  if (path && existsSync(path)) throw new UsageError(`${path} exists`, { hint: 'move it, or name another file' });
  const { natsKey, natsSeed } = createNatsKeys();
  const write = async ({ id: tokenId, expiresAt }: TokenRecord): Promise<void> => {
    const jwt = await issueNatsCredential(authority, { tokenId, natsKey, expiresAt });
    // With the certificate, an application needs no second file. NATS clients read only the first two blocks.
    const credential = `${Buffer.from(formatCreds(jwt, natsSeed)).toString()}\n${authority.ca.certificate.trimEnd()}\n`;
    if (path === undefined) await context.print({ id: tokenId, credential }, credential.trimEnd());
    else await createFile(path, credential);
    const saved = path === undefined ? '' : `wrote ${file}; `;
    context.note(`${saved}the sender is ${tokenId}, and the inbox prefix is _INBOX.client.${tokenId}`);
  };
  return { natsKey, write };
}
