import { type KeysView, api } from '@das/contracts';
import { createRandomKey } from '@das/platform/basics';
import type { GlobalOptions } from '../client/endpoint.js';
import type { Context } from '../context.js';
import { formatTable } from '../core/format.js';
import { UsageError } from '../core/parse.js';
import { ExitError, exitCodes } from '../errors.js';
import { warnOfSecretArgument } from '../output/secret-words.js';

/** Length of a new key in bytes. `das up` creates keys of the same length. */
const keyBytes = 32;
/** Length of the shortest key, 16 bytes as base64. A fingerprint is shorter. */
const keyCharsMin = 24;
/** Maximum number of characters to read from standard input. Every valid key is shorter. */
const keyCharsMax = 1_000;

/**
 * The cluster cannot change the gossip keys of foreign members, because they are not DAS nodes. With `--foreign-changed`, the user confirms
 * that these keys were already changed.
 */
export interface KeyOptions extends GlobalOptions {
  readonly foreignChanged?: boolean;
}

/** `das cluster rotate-keys gossip list`: prints the keys of each node. */
export async function listKeys(context: Context): Promise<void> {
  await printKeys(context, await (await context.createClient()).call(api.listGossipKeys, {}));
}

/** `das cluster rotate-keys gossip generate`: prints a new key. Does not change the keys of the cluster. */
export async function generateKey(context: Context): Promise<void> {
  const key = Buffer.from(createRandomKey(keyBytes)).toString('base64');
  await context.print({ key }, key);
}

/**
 * `das cluster rotate-keys gossip install|use|remove KEY`: performs one step of a key rotation on every member. If the step fails on a node, prints the
 * name of the node and exits with code 1.
 */
export const changeKeys =
  (action: 'install' | 'use' | 'remove') =>
  async (context: Context<KeyOptions>, given: string): Promise<void> => {
    const key = given === '-' ? await readKey(context) : given;
    if (given.length >= keyCharsMin)
      warnOfSecretArgument(context.io, 'key', `das cluster rotate-keys gossip ${action} -`);
    const foreign = context.options.foreignChanged === true ? 'changed' : undefined;
    // The request can be repeated, because each step of a key rotation is idempotent.
    await printKeys(context, await (await context.createClient()).call(api.changeGossipKeys, { action, key, foreign }));
  };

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
