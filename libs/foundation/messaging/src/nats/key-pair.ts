import { createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { type KeyPair, Prefix, fromSeed } from '@nats-io/nkeys';
import { Codec } from '@nats-io/nkeys/lib/codec.js';

/** The bytes before the seed of an Ed25519 key in the format PKCS #8. */
const pkcs8Header = Buffer.from('302e020100300506032b657004220420', 'hex');
const keyBytes = 32;

/**
 * Returns the key pair of a private NATS key. The library computes in JavaScript, which costs a new process about 100 ms. So Node.js
 * derives the public key and signs. @throws Error if the key is invalid.
 */
export function toKeyPair(seed: string): KeyPair {
  const { buf, prefix } = Codec.decodeSeed(Buffer.from(seed));
  const key = createPrivateKey({ key: Buffer.concat([pkcs8Header, buf]), format: 'der', type: 'pkcs8' });
  const readPublicBytes = () => createPublicKey(key).export({ type: 'spki', format: 'der' }).subarray(-keyBytes);
  return Object.assign(fromSeed(Buffer.from(seed)), {
    getPublicKey: () => Buffer.from(Codec.encode(prefix, readPublicBytes())).toString(),
    getPrivateKey: () => Codec.encode(Prefix.Private, Buffer.concat([buf, readPublicBytes()])),
    sign: (input: Uint8Array) => sign(undefined, input, key),
  });
}

/** Signs a text with a private NATS key. Returns base64url. */
export const signText = (seed: string, text: string): string =>
  Buffer.from(toKeyPair(seed).sign(Buffer.from(text))).toString('base64url');
