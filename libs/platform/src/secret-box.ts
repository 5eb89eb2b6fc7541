import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from 'node:crypto';
import { type CommonConfig, loadTokens } from './common-config.js';

const algorithm = 'aes-256-gcm';
const [keyBytes, nonceBytes, tagBytes] = [32, 12, 16];

/** Encrypts the secrets of jobs. The keys are derived from the token of the cluster, which every node has, but the database does not. */
export class SecretBox {
  readonly #cipherKey: Buffer;
  readonly #digestKey: Buffer;

  constructor(token: string) {
    const derive = (purpose: string): Buffer => Buffer.from(hkdfSync('sha256', token, '', purpose, keyBytes));
    this.#cipherKey = derive('das secrets: cipher 1');
    this.#digestKey = derive('das secrets: digest 1');
  }

  /** Returns the encrypted text as base64. Only {@link open} with the same `owner` can read it. */
  seal(owner: string, text: string): string {
    const nonce = randomBytes(nonceBytes);
    const cipher = createCipheriv(algorithm, this.#cipherKey, nonce).setAAD(Buffer.from(owner));
    return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString('base64');
  }

  /** Returns the text. Returns undefined if it was changed, or sealed for another owner or with another token. */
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

  /** Returns a digest with which nobody can test guesses of the text without the token. */
  digest(text: string): string {
    return createHmac('sha256', this.#digestKey).update(text).digest('hex');
  }
}

/**
 * Returns the box of a service, or undefined if the cluster has no token. The token of NATS has priority, because all services share it.
 * @throws ConfigError if the token file cannot be read.
 */
export function loadSecretBox(config: CommonConfig): SecretBox | undefined {
  const { nats, rest } = loadTokens(config);
  const token = nats ?? rest;
  return token === undefined ? undefined : new SecretBox(token);
}
