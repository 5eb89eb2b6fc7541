import type { SealedCredential } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { toKeyPair } from '@das/messaging/nats/key-pair';
import { createAccount, createCurve, createOperator, createUser, fromPublic } from '@nats-io/nkeys';

export { signText, toKeyPair } from '@das/messaging/nats/key-pair';

const creators = { operator: createOperator, account: createAccount, user: createUser };

/** Creates a private NATS key (Ed25519). */
export const createSeed = (kind: keyof typeof creators): string => Buffer.from(creators[kind]().getSeed()).toString();

/** Returns the public key of a private NATS key. */
export const toNatsKey = (seed: string): string => toKeyPair(seed).getPublicKey();

/** Returns whether the text is the public NATS key of a node or a client. */
export function isUserKey(key: string): boolean {
  return tryOr(() => /^U[A-Z2-7]{55}$/.test(key) && fromPublic(key).getPublicKey() === key, false);
}

/** Returns whether the owner of a public NATS key has made this signature. */
export function verifyText(key: string, text: string, signature: string): boolean {
  return tryOr(() => fromPublic(key).verify(Buffer.from(text), Buffer.from(signature, 'base64url')), false);
}

/** Encrypts a text for the owner of a key from {@link createReplyKeys}. @throws Error if the key is invalid. */
export function sealText(text: string, replyKey: string): SealedCredential {
  const sender = createCurve();
  const sealed = Buffer.from(sender.seal(Buffer.from(text), replyKey)).toString('base64');
  return { senderKey: sender.getPublicKey(), sealed };
}

/** Creates the keys for one encrypted reply (X25519). `open` throws an Error if the reply is not for these keys. */
export function createReplyKeys(): { readonly publicKey: string; open(reply: SealedCredential): string } {
  const pair = createCurve();
  return {
    publicKey: pair.getPublicKey(),
    open({ sealed, senderKey }) {
      const text = pair.open(Buffer.from(sealed, 'base64'), senderKey);
      if (text === null) throw new Error('the reply belongs to another request');
      return Buffer.from(text).toString();
    },
  };
}
