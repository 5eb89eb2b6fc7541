import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { ClusterClient } from '@das/api-client';
import { isCredsOf, readCredsKey } from '@das/authority';
import { api } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { loadClusterAuthority } from './certificate.js';

const hint = 'name the .creds file of a service or a client, or an ID from `das token list`';

/**
 * Returns the ID of the token with the key of a `.creds` file. A restored cluster lacks the tokens from after its backup, so an unknown key
 * is recorded first. The store refuses the key of a node.
 * @throws UsageError; ProblemError.
 */
export async function ensureCredentialToken(context: Context, client: ClusterClient, file: string): Promise<string> {
  const text = await readFile(resolve(context.io.cwd, file), 'utf8').catch((error: unknown) => {
    throw new UsageError(`${file} cannot be read: ${getErrorMessage(error)}`, { hint });
  });
  const natsKey = readCredsKey(text);
  if (natsKey === undefined) throw new UsageError(`${file} contains no credential for NATS`, { hint });
  const { tokens } = await client.call(api.listTokens, {});
  const known = tokens.find((token) => token.natsKey === natsKey);
  if (known !== undefined) return known.id;
  // The credential of another cluster would stay valid there, although the command has succeeded.
  if (!isCredsOf(await loadClusterAuthority(context, client, 'revoking an unlisted credential'), text))
    throw new UsageError(`${file} was not issued with the present keys of this cluster, so it is not valid here`, {
      hint: 'if it belongs to another cluster, revoke it there',
    });
  const note = 'credential that was recorded to revoke it';
  return (await client.call(api.createToken, { user: 'unlisted', scopes: ['read'], note, natsKey })).id;
}
