/** AES-GCM with a 16-byte tag and a 12-byte nonce. The key's size (16, 24 or 32 bytes) chooses AES-128, -192 or -256. */
export interface Cipher {
  /** Returns the ciphertext, followed by its tag. */
  seal(key: Uint8Array, nonce: Uint8Array, aad: Uint8Array, plaintext: Uint8Array): Uint8Array;
  /** Returns the plaintext, or undefined if the key, nonce, additional data or tag is wrong. Never throws for invalid input. */
  open(key: Uint8Array, nonce: Uint8Array, aad: Uint8Array, sealed: Uint8Array): Uint8Array | undefined;
  /**
   * Returns a nonce of 12 bytes. No nonce may be used twice with the same key. Outside of simulations, the nonces must come from a
   * cryptographically secure source.
   */
  nonce(): Uint8Array;
}

/** Sizes of AES keys, in bytes. */
export const keySizes: readonly number[] = [16, 24, 32];
