import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { ClusterClient } from '@das/api-client';
import { replaceFile } from '@das/atomic-fs';
import { createNatsKeys, formatCreds, readCredsKey, signUser } from '@das/authority';
import { type ServiceName, api, findServiceRole, serviceNames } from '@das/contracts';
import { ignoreMissing, createValueError } from '@das/kernel';
import type { Context, GlobalOptions } from '../../context.js';
import { UsageError, parseDuration } from '../../core/parse.js';
import { loadClusterAuthority } from './certificate.js';

interface CredentialOptions extends GlobalOptions {
  readonly out: string;
  readonly expires?: string;
  readonly renew?: boolean;
}

/**
 * `das cluster credential SERVICE NODE`: writes the files with which a program connects to NATS as a service of a node. The key is recorded as
 * a token whose secret is never shown, so `das token list` and `das token revoke` also manage these credentials (ADR 21).
 * @throws UsageError; ProblemError.
 */
export async function issueServiceCredential(
  context: Context<CredentialOptions>,
  given: string,
  [, node = '']: readonly string[],
): Promise<void> {
  const { out, expires, renew } = context.options;
  const service = serviceNames.find((name) => name === given);
  if (service === undefined) throw createValueError(given, 'a service', 'SERVICE', serviceNames.join(', '));
  const validMs = expires === undefined ? undefined : parseDuration(expires, '--expires');
  const folder = resolve(context.io.cwd, out);
  const file = join(folder, `${service}.creds`);
  if (existsSync(file) && renew !== true)
    throw new UsageError(`${file} exists`, { hint: 'add --renew to replace it, or name another folder' });
  const client = await context.createClient();
  const authority = await loadClusterAuthority(context, client, 'das cluster credential');
  const { role, nodeRole } = await chooseRole(client, service, node);
  const earlier = await findEarlierToken(client, file);
  await writeCa(folder, authority.ca.certificate, renew === true);
  const { natsKey, natsSeed } = createNatsKeys();
  const note = `credential of ${service} on ${node}`;
  const { id, expiresAt } = await client.call(api.createToken, {
    user: service,
    scopes: ['read'],
    validMs,
    note,
    natsKey,
  });
  await replaceFile(file, formatCreds(await signUser(authority, { name: node, role, natsKey, expiresAt }), natsSeed));
  const text = `wrote ${file} and ca.crt for ${service} on ${node}, with the role ${role}`;
  await context.print({ id, service, node, role, file, expiresAt, earlier }, text);
  context.note(`\`das token revoke ${id}\` makes this credential invalid`);
  if (role === 'worker' && nodeRole !== 'worker')
    context.warn(
      `${node} is no worker node, so this credential can read the replies to its other services, including the key of the cluster's secrets; for a program that you do not trust like an administrator, name a worker node`,
    );
  if (earlier !== undefined)
    context.note(`the earlier credential is still valid; restart the service, and run \`das token revoke ${earlier}\``);
}

async function chooseRole(client: ClusterClient, service: ServiceName, node: string) {
  const { nodes } = await client.call(api.listNodes, { name: node });
  const nodeRole = nodes.find(({ name }) => name === node)?.role;
  const hint = 'name another node; `das nodes` lists the nodes and their roles';
  if (nodeRole === undefined) throw new UsageError(`the cluster lists no node ${node} with a role`, { hint });
  const role = findServiceRole(service, nodeRole);
  if (role === undefined) throw new UsageError(`${node} has the role ${nodeRole}, and cannot run ${service}`, { hint });
  return { role, nodeRole };
}

/** Returns the ID of the credential in the file, if that credential is still valid. */
async function findEarlierToken(client: ClusterClient, file: string): Promise<string | undefined> {
  const text = await readFile(file, 'utf8').catch(ignoreMissing);
  const key = text === undefined ? undefined : readCredsKey(text);
  if (key === undefined) return undefined;
  const { tokens } = await client.call(api.listTokens, {});
  return tokens.find(({ natsKey, state }) => natsKey === key && state === 'valid')?.id;
}

async function writeCa(folder: string, certificate: string, mayReplace: boolean): Promise<void> {
  const file = join(folder, 'ca.crt');
  const earlier = await readFile(file, 'utf8').catch(ignoreMissing);
  if (earlier?.trim() === certificate.trim()) return;
  if (earlier !== undefined && !mayReplace)
    throw new UsageError(`${file} belongs to another authority`, {
      hint: 'add --renew to replace it, or name another folder',
    });
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await replaceFile(file, certificate);
}
