import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from 'node:crypto';

const algorithm = 'aes-256-gcm';
/** Size of a key of AES-256. */
const keyBytes = 32;
/** The size of a nonce that NIST SP 800-38D recommends for GCM. */
const nonceBytes = 12;
/** Size of the longest authentication tag of GCM. */
const tagBytes = 16;

/** Encrypts the secrets of jobs. Every node has the key, but the database does not. */
export class SecretBox {
  readonly #cipherKey: Buffer;
  readonly #digestKey: Buffer;

  constructor(key: string) {
    const derive = (purpose: string): Buffer => Buffer.from(hkdfSync('sha256', key, '', purpose, keyBytes));
    this.#cipherKey = derive('das secrets: cipher 1');
    this.#digestKey = derive('das secrets: digest 1');
  }

  /** Returns the encrypted text as base64. Only {@link open} with the same `owner` can read it. */
  seal(owner: string, text: string): string {
    const nonce = randomBytes(nonceBytes);
    const cipher = createCipheriv(algorithm, this.#cipherKey, nonce).setAAD(Buffer.from(owner));
    return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString('base64');
  }

  /** Returns the text. Returns undefined if it was changed, or sealed for another owner or with another key. */
  open(owner: string, sealed: string): string | undefined {
    const bytes = Buffer.from(sealed, 'base64');
    try {
      const nonce = bytes.subarray(0, nonceBytes);
      const cipher = createDecipheriv(algorithm, this.#cipherKey, nonce, { authTagLength: tagBytes });
      cipher.setAAD(Buffer.from(owner)).setAuthTag(bytes.subarray(-tagBytes));
      return Buffer.concat([cipher.update(bytes.subarray(nonceBytes, -tagBytes)), cipher.final()]).toString();
    } catch {
      return undefined;
    }
  }

  /** Identifies the cluster, because all its nodes have the same key. It does not reveal the key. */
  get clusterId(): string {
    return this.digest('das cluster');
  }

  /** Returns a digest with which nobody can test guesses of the text without the key. */
  digest(text: string): string {
    return createHmac('sha256', this.#digestKey).update(text).digest('hex');
  }
}

/** Derives the key for the variables of jobs (base64url). The key does not reveal the token. */
export const deriveVariablesKey = (token: string): string =>
  Buffer.from(hkdfSync('sha256', token, '', 'das key: variables 1', keyBytes)).toString('base64url');
