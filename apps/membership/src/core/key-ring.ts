/** The encryption keys of a node's gossip. */
export interface KeyRing {
  /**
   * Version of the keys. It increases whenever a key is removed or another key becomes the primary key. So the keyring with the higher
   * edition is the newer one.
   * The first keyring that `das up` creates has edition 1. A key that is derived from the cluster token has edition 0.
   */
  readonly edition: number;
  /** Base64. The first key is the primary key. An empty list disables encryption. */
  readonly keys: readonly string[];
}

/**
 * Returns whether a node must replace its keyring `own` by the keyring of another node, which has the edition `other`. Only newer keys are
 * adopted, so a removed key never returns. A node without encryption adopts no keys.
 */
export const isNewer = (other: number, own: KeyRing): boolean => own.keys.length > 0 && other > own.edition;
