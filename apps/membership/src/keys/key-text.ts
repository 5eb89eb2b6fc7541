import { createHash } from 'node:crypto';
import type { GossipKey } from '@das/contracts';
import type { RingKey } from '../core/key-ring.js';

const sizes: ReadonlySet<number> = new Set([16, 24, 32]);
const base64 = /^[A-Za-z0-9+/]+={0,2}$/;

export const toKeyBytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64'));
export const toKeyText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/** Returns whether a text is a key: base64 in the format of {@link toKeyText}, with 16, 24 or 32 bytes. */
export const isKeyText = (text: string): boolean =>
  base64.test(text) && sizes.has(toKeyBytes(text).length) && toKeyText(toKeyBytes(text)) === text;

/** Returns a short name for a key. The key cannot be derived from this name. */
export const toKeyFingerprint = (text: string): string =>
  createHash('sha256').update(toKeyBytes(text)).digest('hex').slice(0, 8);

export const toRingKey = (text: string): RingKey => ({ text, fingerprint: toKeyFingerprint(text) });

/** Converts a keyring for display, without the secret keys. */
export const toKeyViews = (ring: readonly RingKey[]): GossipKey[] =>
  ring.map(({ text, fingerprint }, index) => ({ fingerprint, bytes: toKeyBytes(text).length, primary: index === 0 }));
