import { createHash, randomBytes } from 'node:crypto';

const idAlphabet = 'abcdefghijklmnopqrstuvwxyz234567';

/** Returns the SHA-256 of a token in hex. A secret with 256 random bits needs no slow hash. */
export const hashToken = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Creates a random token `das_<id>_<secret>`, for a user or an invitation. */
export function generateToken(): { readonly id: string; readonly text: string; readonly hash: string } {
  const id = Array.from(randomBytes(10), (byte) => idAlphabet[byte % idAlphabet.length]).join('');
  const text = `das_${id}_${randomBytes(32).toString('base64url')}`;
  return { id, text, hash: hashToken(text) };
}
