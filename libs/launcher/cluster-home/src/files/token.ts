import { chmod, constants, readFile, rm } from 'node:fs/promises';
import { createId, replaceFile } from '@das/platform/basics';
import { getTokenFile } from './cluster-state.js';

const tokenPattern = /^[A-Za-z0-9_-]{16,200}$/;

/** Returns a token with 256 random bits. */
export const createToken = (): string => `${createId()}${createId()}`;

/** Returns the token if it is valid. @throws Error with the expected format if it is invalid. */
function checkToken(token: string): string {
  if (!tokenPattern.test(token))
    throw new Error('the token is invalid; it must have 16 to 200 characters from A-Z, a-z, 0-9, _ and -');
  return token;
}

/** A link could make the cluster use, and change the permissions of, another file of the user. Other errors mean that there is no token. */
function refuseLink({ code, path }: NodeJS.ErrnoException): string {
  if (code === 'ELOOP') throw new Error(`${path} is a symbolic link; replace it with a file that contains the token`);
  return '';
}

/** The token of a start. */
export interface StoredToken {
  readonly token: string;
  /** Brings back the file that a given token has replaced. Call it after a failed start, because that token may be wrong. */
  readonly restore: () => Promise<void>;
}

/**
 * Returns the cluster's token, and stores it in `<home>/token` (0600). If `given` is undefined, uses the token of the last start. If no
 * token is stored, creates one.
 * @throws Error with the expected format if `given` is invalid.
 */
export async function ensureToken(home: string, given: string | undefined): Promise<StoredToken> {
  const file = getTokenFile(home);
  const stored = (await readFile(file, { encoding: 'utf8', flag: constants.O_NOFOLLOW }).catch(refuseLink)).trim();
  const token = given !== undefined ? checkToken(given) : tokenPattern.test(stored) ? stored : createToken();
  await (token === stored ? chmod(file, 0o600) : replaceFile(file, `${token}\n`));
  const restore = async (): Promise<void> => {
    if (given !== undefined && given !== stored)
      await (stored === '' ? rm(file, { force: true }) : replaceFile(file, `${stored}\n`));
  };
  return { token, restore };
}
