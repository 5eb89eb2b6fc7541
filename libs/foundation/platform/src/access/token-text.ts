import { createHash, createHmac, randomBytes } from 'node:crypto';

const idAlphabet = 'abcdefghijklmnopqrstuvwxyz234567';

/** Returns the SHA-256 of a token in hex. A secret with 256 random bits needs no slow hash. */
export const hashToken = (text: string): string => createHash('sha256').update(text).digest('hex');

/** The key that signs a token, and the time at which the signature expires (ms since 1970). */
interface Signing {
  readonly key: string;
  readonly expiresAt: number;
}

/** A signed secret has 32 bytes too: its expiry, and the start of an HMAC-SHA-256 (RFC 2104, section 5). */
const expiryBytes = 6;

/** Creates a random token `das_<id>_<secret>`, for a user or an invitation. With `signing`, the secret signs the ID and the expiry. */
export function generateToken(signing?: Signing): {
  readonly id: string;
  readonly text: string;
  readonly hash: string;
} {
  const id = Array.from(randomBytes(10), (byte) => idAlphabet[byte % idAlphabet.length]).join('');
  const text = signing ? signToken(id, signing) : `das_${id}_${randomBytes(32).toString('base64url')}`;
  return { id, text, hash: hashToken(text) };
}

function signToken(id: string, { key, expiresAt }: Signing): string {
  const expiry = Buffer.alloc(expiryBytes);
  expiry.writeUIntBE(expiresAt, 0, expiryBytes);
  const signature = createHmac('sha256', key).update(expiry).update(id).digest();
  return `das_${id}_${Buffer.concat([expiry, signature], 32).toString('base64url')}`;
}

/** Returns whether {@link generateToken} has signed the token with this key, and it is valid at `now`. Its duration reveals no signature. */
export function isSignedToken(text: string, key: string, now: number): boolean {
  const [, id, secret] = /^das_([^_]+)_([\w-]{43})$/.exec(text) ?? [];
  if (id === undefined || secret === undefined) return false;
  const expiresAt = Buffer.from(secret, 'base64url').readUIntBE(0, expiryBytes);
  return now < expiresAt && hashToken(text) === hashToken(signToken(id, { key, expiresAt }));
}
