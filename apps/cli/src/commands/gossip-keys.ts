import { type KeysView, api } from '@das/contracts';
import type { GlobalOptions } from '../client/endpoint.js';
import type { Context } from '../context.js';
import { formatTable } from '../core/format.js';
import { UsageError } from '../core/parse.js';
import { ExitError, exitCodes } from '../errors.js';
import { warnOfSecretArgument } from '../output/secret-words.js';

/** Maximum number of characters to read from standard input. Every valid key is shorter. */
const keyCharsMax = 1_000;

/**
 * `das cluster rotate-keys gossip [KEY]`: replaces the gossip key of every node, or lists the keys. Exits with 1 if a node has not taken
 * part.
 */
export async function rotateGossipKey(
  context: Context<GlobalOptions & { readonly list?: boolean }>,
  given?: string,
): Promise<void> {
  const isListing = context.options.list === true;
  if (isListing && given) throw new UsageError('--list takes no key', { field: 'KEY' });
  if (given && given !== '-') warnOfSecretArgument(context.io, 'key', 'das cluster rotate-keys gossip -');
  const key = given === '-' ? await readKey(context) : given || undefined;
  const client = await context.createClient();
  await printKeys(
    context,
    await (isListing ? client.call(api.listGossipKeys, {}) : client.call(api.changeGossipKeys, { key })),
  );
}

/** Reads the key from standard input, so that it does not appear in process lists. */
async function readKey({ io }: Context): Promise<string> {
  let read = '';
  for await (const chunk of io.stdin) {
    read += String(chunk);
    if (read.length > keyCharsMax) break;
  }
  const [key] = read.trim().split(/\s+/);
  if (key === undefined || key === '')
    throw new UsageError('standard input does not contain a key', { field: 'KEY', expected: 'one line of base64' });
  return key;
}

async function printKeys(context: Context, view: KeysView): Promise<void> {
  const rows = view.nodes.map(({ node, outcome, reason, keys }) => [
    node,
    outcome,
    keys.map(({ fingerprint, primary, bytes }) => `${fingerprint}${primary ? ' *' : ''} (AES-${bytes * 8})`).join(', '),
    reason ?? '',
  ]);
  await context.print(view, formatTable(['NODE', 'OUTCOME', 'KEYS (* encrypts)', 'REASON'], rows));
  if (view.complete) return;
  const missing = view.nodes.filter(({ outcome }) => outcome !== 'done' && outcome !== 'unchanged');
  context.io.err(`failed on some nodes: ${missing.map(({ node, outcome }) => `${node} (${outcome})`).join(', ')}`);
  throw new ExitError(exitCodes.failed);
}
