import type { ClusterClient } from '@das/api-client';
import { type TokenRecord, api } from '@das/contracts';
import { formatShellWords, toIsoString } from '@das/kernel';
import type { Context, GlobalOptions } from '../../context.js';
import { formatTable } from '../../core/format.js';
import { parseDuration } from '../../core/parse.js';
import { findOutsideUrl, formatWithSecret } from '../../output/cluster/command-lines.js';

interface CreateOptions extends GlobalOptions {
  readonly scope?: string;
  readonly expires?: string;
  readonly note?: string;
  readonly certificate?: boolean;
  readonly natsCredential?: string;
}

/** `das token create USER`: prints the line with which the user logs in. */
export async function createToken(context: Context<CreateOptions>, user: string): Promise<void> {
  const { scope, expires, note, certificate, natsCredential: nats } = context.options;
  const validMs = expires === undefined ? undefined : parseDuration(expires, '--expires');
  const client = await context.createClient();
  // Check first, so that a failure leaves no token behind.
  const issue = certificate
    ? await (await import('./certificate.js')).prepareCertificate(context, client, user)
    : undefined;
  const forNats =
    nats === undefined
      ? undefined
      : await (await import('./certificate.js')).prepareNatsCredential(context, client, nats);
  // The node validates the scopes.
  const scopes = scope?.split(',').map((name) => name.trim()) as TokenRecord['scopes'] | undefined;
  const created = await client.call(api.createToken, { user, scopes, validMs, note, natsKey: forNats?.natsKey });
  // The standard output can carry only one of the two, because the user saves it as a file.
  if (nats !== '-') await printLogin(context, client, created);
  context.note(
    `${nats === '-' ? 'the credential' : 'this line'} is shown only once; \`das token revoke ${created.id}\` makes the token invalid`,
  );
  await issue?.(created);
  await forNats?.write(created);
}

async function printLogin(context: Context, client: ClusterClient, created: { token: string }): Promise<void> {
  const { nodes } = await client.call(api.listNodes, {}).catch(() => ({ nodes: [] }));
  // A node that listens on all addresses has a loopback address in the home, which is useless on another machine.
  const outside = findOutsideUrl(client);
  const { port, protocol } = new URL(outside);
  const announced = nodes.flatMap(({ restUrl }) =>
    restUrl?.startsWith(protocol) && restUrl.endsWith(`:${port}`) ? restUrl : [],
  );
  const isReplaced = created.token.includes('.') && /\/\/(127\.0\.0\.1|\[::1\]):/.test(outside);
  const url = (isReplaced ? announced[0] : undefined) ?? outside;
  await context.print({ ...created, url }, formatWithSecret(created.token, formatShellWords(['das', 'login', url])));
}

/** `das token list`: prints the tokens and the invitations. */
export async function printTokens(context: Context): Promise<void> {
  const list = await (await context.createClient()).call(api.listTokens, {});
  const toText = (ms: number | undefined): string => (ms === undefined ? 'never' : toIsoString(ms));
  const rows = list.tokens.map(({ id, user, scopes, state, usesLeft, expiresAt, usedAt, note }) => [
    id,
    user,
    scopes.join(','),
    state === 'valid' && usesLeft === 0 ? 'used up' : state,
    toText(expiresAt),
    toText(usedAt),
    note,
  ]);
  const columns = ['ID', 'USER', 'SCOPES', 'STATE', 'EXPIRES', 'USED', 'NOTE'];
  await context.print(list, rows.length === 0 ? 'no tokens' : formatTable(columns, rows));
}

/** `das token revoke ID|FILE`. */
export async function revokeToken(context: Context, given: string): Promise<void> {
  const client = await context.createClient();
  // Neither an ID nor a token has a slash or this ending, so the files in the current folder do not matter.
  const isFile = given.includes('/') || given.endsWith('.creds');
  // Of a complete token, only the ID may appear in an address or an error.
  const tokenId = isFile
    ? await (await import('./credential-token.js')).ensureCredentialToken(context, client, given)
    : (/^das_([^_]*)_/.exec(given)?.[1] ?? given);
  const revoked = await client.call(api.revokeToken, { tokenId });
  await context.print(
    revoked,
    `revoked the token ${revoked.id} of ${revoked.user}; its jobs continue until you cancel them`,
  );
}
