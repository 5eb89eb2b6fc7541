import { createHash, createHmac, randomBytes } from 'node:crypto';

const idAlphabet = 'abcdefghijklmnopqrstuvwxyz234567';

/** Returns the SHA-256 of a token in hex. A secret with 256 random bits needs no slow hash. */
export const hashToken = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Creates a random token `das_<id>_<secret>`, for a user or an invitation. With a key, the secret is a signature of the ID. */
export function generateToken(key?: string): { readonly id: string; readonly text: string; readonly hash: string } {
  const id = Array.from(randomBytes(10), (byte) => idAlphabet[byte % idAlphabet.length]).join('');
  const text = key === undefined ? `das_${id}_${randomBytes(32).toString('base64url')}` : signToken(id, key);
  return { id, text, hash: hashToken(text) };
}

const signToken = (id: string, key: string): string =>
  `das_${id}_${createHmac('sha256', key).update(id).digest('base64url')}`;

/** Returns whether {@link generateToken} has created the token with this key. It compares hashes, so its duration reveals nothing. */
export const isSignedToken = (text: string, key: string): boolean =>
  hashToken(text) === hashToken(signToken(text.split('_')[1] ?? '', key));
