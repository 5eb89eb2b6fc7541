import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { createNatsKeys, formatCreds, issueNatsCredential } from '@das/authority';
import type { ClusterClient } from '@das/client';
import type { TokenRecord } from '@das/contracts';
import { createFile } from '@das/durable';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { loadClusterAuthority } from './certificate.js';

/** Checks that this machine can issue a NATS credential. Returns its key, and the function that writes it. @throws UsageError. */
export async function prepareNatsCredential(
  context: Context,
  client: ClusterClient,
  file: string,
): Promise<{ natsKey: string; write(token: TokenRecord): Promise<void> }> {
  const authority = await loadClusterAuthority(context, client, '--nats-credential');
  const path = resolve(context.io.cwd, file);
  if (existsSync(path)) throw new UsageError(`${path} exists`, { hint: 'move it, or name another file' });
  const { natsKey, natsSeed } = createNatsKeys();
  const write = async ({ id: tokenId, expiresAt }: TokenRecord): Promise<void> => {
    const jwt = await issueNatsCredential(authority, { tokenId, natsKey, expiresAt });
    await createFile(path, formatCreds(jwt, natsSeed));
    context.note(`wrote ${file}; the sender is ${tokenId}, and the inbox prefix is _INBOX.client.${tokenId}`);
  };
  return { natsKey, write };
}
