import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { getErrorMessage } from '@das/kernel';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { warnOfSecretArgument } from '../../output/cluster/command-lines.js';
import type { StartOptions } from '../up/up-options.js';

/** The arguments of `das join`. */
export interface Invitation {
  /** Base URL of a control node. */
  readonly url: string;
  readonly id: string;
  readonly token: string;
  /** Identifies the CA of the cluster. */
  readonly pin: string;
}

export const inviteHint = 'run `das node invite` on the first machine; it prints the complete command';

/** Returns the invitation from the argument, from standard input if the argument is `-`, or from `--invitation-file`. @throws UsageError. */
export async function readInvitation(
  context: Context<StartOptions>,
  address: string,
  word?: string,
): Promise<Invitation> {
  const url = parseJoinUrl(address);
  const [, token, id, pin] = /^(das_([a-z2-7]{10})_[\w-]{43})\.([\w-]{43})$/.exec(await readText(context, word)) ?? [];
  if (token && word?.startsWith(token)) warnOfSecretArgument(context, 'invitation', 'das join URL -');
  if (token && id && pin) return { url, id, token, pin };
  // The message omits the text, which can be a secret.
  throw new UsageError('the invitation is incomplete or damaged', {
    field: 'INVITATION',
    expected: 'das_…, with a dot in its middle',
    hint: inviteHint,
  });
}

async function readText({ io, options }: Context<StartOptions>, word: string | undefined): Promise<string> {
  const file = options.invitationFile;
  if (word !== undefined && file !== undefined)
    throw new UsageError('there are two invitations', { hint: 'omit the argument or --invitation-file' });
  if (word !== undefined) return word === '-' ? (await text(io.stdin)).trim() : word;
  if (file === undefined) throw new UsageError('the invitation is missing', { hint: inviteHint });
  try {
    return (await readFile(resolve(io.cwd, file), 'utf8')).trim();
  } catch (thrown) {
    throw new UsageError(`the invitation cannot be read: ${getErrorMessage(thrown)}`, { field: '--invitation-file' });
  }
}

/** Returns the base URL in the first argument of `das join`. @throws UsageError. */
export function parseJoinUrl(address: string): string {
  if (/^https:\/\/[^\s/,@?#]+\/?$/.test(address) && URL.canParse(address)) return new URL(address).origin;
  // The message omits the text, which can be the invitation or contain a password.
  throw new UsageError('the first argument is not the address of a cluster', {
    field: 'URL',
    expected: 'https://host:port of a control node',
    hint: inviteHint,
  });
}
