import { hasSameBytes } from './bytes.js';
import { keySizes } from './cipher.js';

/** The reason why a keyring rejected an operation. */
export type KeyProblem = 'badKeySize' | 'notInstalled' | 'isPrimary' | 'primaryRequired';

/**
 * The encryption keys. The first key encrypts, and all keys decrypt. To replace a key, call `add` with the new key on every node. Then call
 * `use` on every node, and then `remove` with the old key.
 */
export class Keyring {
  #keys: readonly Uint8Array[] = [];

  /**
   * Creates a keyring that contains `primary` first and then `keys`. Returns a problem if a key has an invalid size, or if there are keys
   * but no primary key.
   */
  static create(keys: readonly Uint8Array[], primary: Uint8Array | undefined): Keyring | KeyProblem {
    const ring = new Keyring();
    if (primary === undefined || primary.length === 0) return keys.length === 0 ? ring : 'primaryRequired';
    for (const key of [primary, ...keys]) {
      const problem = ring.add(key);
      if (problem !== undefined) return problem;
    }
    return ring;
  }

  /** All keys, the primary key first. */
  get keys(): readonly Uint8Array[] {
    return this.#keys;
  }

  /** The key that encrypts messages. An empty keyring has no primary key, so messages are not encrypted. */
  get primary(): Uint8Array | undefined {
    return this.#keys[0];
  }

  /** Adds a key after the existing ones. Does nothing if the keyring already contains the key. */
  add(key: Uint8Array): KeyProblem | undefined {
    if (!keySizes.includes(key.length)) return 'badKeySize';
    if (!this.#includes(key)) this.#keys = [...this.#keys, key.slice()];
    return undefined;
  }

  /** Makes an installed key the primary key. The other keys keep their order. */
  use(key: Uint8Array): KeyProblem | undefined {
    const installed = this.#keys.find((other) => hasSameBytes(other, key));
    if (installed === undefined) return 'notInstalled';
    this.#keys = [installed, ...this.#keys.filter((other) => other !== installed)];
    return undefined;
  }

  /** Removes a key. Does nothing for an unknown key, and rejects the primary key. */
  remove(key: Uint8Array): KeyProblem | undefined {
    if (this.primary !== undefined && hasSameBytes(this.primary, key)) return 'isPrimary';
    this.#keys = this.#keys.filter((other) => !hasSameBytes(other, key));
    return undefined;
  }

  #includes(key: Uint8Array): boolean {
    return this.#keys.some((other) => hasSameBytes(other, key));
  }
}
