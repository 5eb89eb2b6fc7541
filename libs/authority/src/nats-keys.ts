import { createAccount, createOperator, createUser, fromPublic, fromSeed } from '@nats-io/nkeys';

const creators = { operator: createOperator, account: createAccount, user: createUser };

/** Creates a private NATS key (Ed25519). */
export const createSeed = (kind: keyof typeof creators): string => Buffer.from(creators[kind]().getSeed()).toString();

export const toKeyPair = (seed: string) => fromSeed(Buffer.from(seed));

/** Returns the public key of a private NATS key. */
export const toNatsKey = (seed: string): string => toKeyPair(seed).getPublicKey();

/** Returns whether the text is the public NATS key of a node or a client. */
export function isUserKey(key: string): boolean {
  try {
    return /^U[A-Z2-7]{55}$/.test(key) && fromPublic(key).getPublicKey() === key;
  } catch {
    return false;
  }
}

/** Signs a text with a private NATS key. Returns base64url. */
export const signText = (seed: string, text: string): string =>
  Buffer.from(toKeyPair(seed).sign(Buffer.from(text))).toString('base64url');

/** Returns whether the owner of a public NATS key has made this signature. */
export function verifyText(key: string, text: string, signature: string): boolean {
  try {
    return fromPublic(key).verify(Buffer.from(text), Buffer.from(signature, 'base64url'));
  } catch {
    return false;
  }
}
