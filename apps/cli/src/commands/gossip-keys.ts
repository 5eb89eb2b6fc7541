import type { ClusterClient } from '@das/api-client';
import { type KeysView, api, formatList } from '@das/contracts';
import { createRandomKey } from '@das/platform/basics';
import type { Context, GlobalOptions } from '../context.js';
import { formatTable } from '../core/format.js';
import { UsageError } from '../core/parse.js';
import { warnOfSecretArgument } from '../output/cluster/command-lines.js';

/** Length of a new key. `das up` creates keys of the same length. */
const keyBytes = 32;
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
  if (given && given !== '-') warnOfSecretArgument(context, 'key', 'das cluster rotate-keys gossip -');
  const key = given === '-' ? await readKey(context) : given;
  const client = await context.createClient();
  if (isListing) return printKeys(context, await client.call(api.listGossipKeys, {}));
  await printKeys(context, await client.call(api.changeGossipKeys, { key: key || (await drawKey(client)) }));
}

/** The key is drawn here, so that a repeated request has the same one. @throws UsageError if the cluster has foreign members. */
async function drawKey(client: ClusterClient): Promise<string> {
  const { nodes } = await client.call(api.listGossipKeys, {});
  const foreign = nodes.flatMap(({ node, outcome }) => (outcome === 'foreign' ? node : []));
  if (foreign.length === 0) return Buffer.from(createRandomKey(keyBytes)).toString('base64');
  throw new UsageError(`a random key would exclude the foreign members ${formatList(foreign)}`, {
    hint: 'install a new key on them with their own tools, and pass that key',
  });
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
  throw new Error(`failed on some nodes: ${missing.map(({ node, outcome }) => `${node} (${outcome})`).join(', ')}`);
}
