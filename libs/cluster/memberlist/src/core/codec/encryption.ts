import { concat } from './bytes.js';
import type { Cipher } from './cipher.js';
import type { Keyring } from './keyring.js';
import { type Decoded, toDecoded, decodeError } from './struct.js';

/**
 * Version of the encryption. Version 0 pads messages to a multiple of 16 bytes (protocol 1). Version 1 does not pad them (protocol 2 and
 * later).
 */
export type EncryptionVersion = 0 | 1;

const nonceBytes = 12;
const tagBytes = 16;
const blockBytes = 16;
const headBytes = 1 + nonceBytes;

/** Returns the maximum number of bytes that encryption adds to a message. An encrypted message is never shorter than this. */
export function getEncryptionOverhead(version: EncryptionVersion): number {
  return headBytes + tagBytes + (version === 0 ? blockBytes : 0);
}

/**
 * Returns the length of a message of `plainBytes` bytes after encryption. On a stream, the header contains this length. The encryption
 * authenticates the header, so the length must be known before the message is encrypted.
 */
export function getEncryptedLength(version: EncryptionVersion, plainBytes: number): number {
  const padding = version === 0 ? blockBytes - (plainBytes % blockBytes) : 0;
  return headBytes + plainBytes + padding + tagBytes;
}

/** Encrypts a message. The result consists of version, nonce, ciphertext and tag. `aad` is authenticated but not sent. */
export function encrypt(
  cipher: Cipher,
  key: Uint8Array,
  version: EncryptionVersion,
  plaintext: Uint8Array,
  aad: Uint8Array,
): Uint8Array {
  const nonce = cipher.nonce();
  const padded = version === 0 ? pad(plaintext) : plaintext;
  return concat([Uint8Array.of(version), nonce, cipher.seal(key, nonce, aad, padded)]);
}

/** Decrypts a message with the first key of the keyring that can decrypt it. */
export function decrypt(cipher: Cipher, keyring: Keyring, sealed: Uint8Array, aad: Uint8Array): Decoded<Uint8Array> {
  const version = sealed[0];
  if (version !== 0 && version !== 1) return decodeError('unsupported encryption version');
  if (sealed.length < getEncryptionOverhead(version)) return decodeError('payload is too small to decrypt');
  const nonce = sealed.subarray(1, headBytes);
  const rest = sealed.subarray(headBytes);
  for (const key of keyring.keys) {
    const plaintext = cipher.open(key, nonce, aad, rest);
    if (plaintext !== undefined) return version === 0 ? unpad(plaintext) : toDecoded(plaintext);
  }
  return decodeError('no installed keys could decrypt the message');
}

/** Adds PKCS#7 padding up to the next multiple of 16 bytes. If the length already is a multiple, it adds 16 bytes. */
export function pad(bytes: Uint8Array): Uint8Array {
  const missing = blockBytes - (bytes.length % blockBytes);
  return concat([bytes, new Uint8Array(missing).fill(missing)]);
}

/**
 * Removes the padding that {@link pad} added. Returns an error if the length of the padding is invalid. HashiCorp memberlist does not check
 * this length, and can crash if it is invalid.
 */
export function unpad(bytes: Uint8Array): Decoded<Uint8Array> {
  const count = bytes.at(-1) ?? 0;
  if (count < 1 || count > blockBytes || count > bytes.length) return decodeError('padding is wrong');
  return toDecoded(bytes.subarray(0, bytes.length - count));
}
