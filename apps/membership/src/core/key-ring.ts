import type { KeyAction } from '@das/contracts';

/** The encryption keys of a node's gossip. */
export interface KeyRing {
  /**
   * Version of the keys. It increases whenever a key is removed or another key becomes the primary key. So the keyring with the higher
   * revision is the newer one.
   * The first keyring that `das up` creates has revision 1. A key that is derived from the cluster token has revision 0.
   */
  readonly revision: number;
  /** Base64. The first key is the primary key. An empty list disables encryption. */
  readonly keys: readonly string[];
}

/**
 * Returns whether a node must replace its keyring `own` by the keyring of another node, which has the revision `other`. Only newer keys are
 * adopted, so a removed key never returns. A node without encryption adopts no keys.
 */
export const isNewer = (other: number, own: KeyRing): boolean => own.keys.length > 0 && other > own.revision;

/** A key of the keyring: its text (base64) and its fingerprint. */
export interface RingKey {
  readonly text: string;
  readonly fingerprint: string;
}

/** The result of an action: the new keyring with the primary key first, or the reason why the action was refused. */
export type KeyPlan =
  | { readonly outcome: 'done' | 'unchanged'; readonly keys: readonly RingKey[] }
  | { readonly outcome: 'refused'; readonly reason: string };

/**
 * Plans one step of a key rotation: install, use or remove a key. Repeating a step changes nothing.
 * `key`: a complete key, or the fingerprint of a key in the keyring.
 */
export function planKeys(ring: readonly RingKey[], action: KeyAction, key: RingKey, keysMax: number): KeyPlan {
  const installed = ring.find((one) => one.text === key.text || one.fingerprint === key.text);
  const refuse = (reason: string): KeyPlan => ({ outcome: 'refused', reason });
  switch (action) {
    case 'list':
      return { outcome: 'unchanged', keys: ring };
    case 'install':
      if (installed !== undefined) return { outcome: 'unchanged', keys: ring };
      if (ring.length === 0) return refuse('its gossip is not encrypted; restart it with a keyring');
      if (ring.length >= keysMax) return refuse(`it has ${ring.length} keys already; remove old keys first`);
      return { outcome: 'done', keys: [...ring, key] };
    case 'use':
      if (installed === undefined) return refuse('it does not have this key; install it first');
      if (installed === ring[0]) return { outcome: 'unchanged', keys: ring };
      return { outcome: 'done', keys: [installed, ...ring.filter((one) => one !== installed)] };
    case 'remove':
      if (installed === undefined) return { outcome: 'unchanged', keys: ring };
      if (installed === ring[0]) return refuse('this is the primary key; use another key first');
      return { outcome: 'done', keys: ring.filter((one) => one !== installed) };
  }
}
