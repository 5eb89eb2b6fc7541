import { type GossipKeysReply, type KeyAction, keyRevisionMax } from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import type { Keyring } from '@das/memberlist';
import type { Logger } from '@das/platform';
import { membershipLimits } from '../limits.js';
import { isNewer, planKeys, type KeyRing, type RingKey } from '../core/key-ring.js';
import { isKeyText, toKeyBytes, toKeyText, toRingKey, toKeyViews } from './key-text.js';
import type { KeyringFile } from './keyring-file.js';

const fingerprint = /^[0-9a-f]{8}$/;

/**
 * The result when this node tries to adopt the keys of another node:
 * - `adopted`: this node now uses the keys of the other node.
 * - `same`: this node already has these keys. Only the revision of its keyring increases.
 * - `named`: nothing changes, because an operator maintains the keyring file of this node, and the file contains other keys.
 * - `refused`: nothing changes, because the offered keys are invalid, or not newer than the keys of this node.
 * - `failed`: nothing changes, because the keyring file cannot be written.
 */
export type Adoption = 'adopted' | 'same' | 'named' | 'refused' | 'failed';

/** The gossip keys of this node. A change is first saved to the file and then applied. Changes run one at a time. */
export class GossipKeys {
  #lastChange: Promise<unknown> = Promise.resolve();
  #cancelRetiring: Cancel = () => undefined;
  #ring: KeyRing;

  /** `ring`: the keys that `keyring` was created with. */
  constructor(
    private readonly keyring: Keyring,
    private readonly file: KeyringFile,
    ring: KeyRing,
    private readonly dependencies: { readonly log: Logger; readonly clock: Clock },
  ) {
    this.#ring = ring;
  }

  get ring(): KeyRing {
    return this.#ring;
  }

  /** Path of the keyring file if an operator maintains it, otherwise undefined. */
  get namedFile(): string | undefined {
    return this.file.named ? this.file.path : undefined;
  }

  stop(): void {
    this.#cancelRetiring();
  }

  /** Performs one step of a key rotation. Nothing changes if the step is refused or the file cannot be written. */
  act(action: KeyAction, key: string | undefined): Promise<GossipKeysReply> {
    const done = this.#lastChange.then(() => this.#applyAction(action, key));
    this.#lastChange = done.catch(() => undefined);
    return done;
  }

  /**
   * Replaces the keys with newer keys of the cluster. For {@link membershipLimits.retireKeysMs}, this node can still decrypt with the old
   * keys.
   */
  adopt(ring: KeyRing): Promise<Adoption> {
    const done = this.#lastChange.then(() => this.#adoptNewer(ring));
    this.#lastChange = done;
    return done;
  }

  async #adoptNewer(ring: KeyRing): Promise<Adoption> {
    const { revision, keys } = ring;
    const fits = keys.length > 0 && keys.length <= membershipLimits.keysMax && keys.every(isKeyText);
    if (!fits || !isNewer(revision, this.#ring)) return 'refused';
    const isSame = keys.join() === this.#ring.keys.join();
    if (this.file.named && !isSame) return 'named';
    if (this.file.named) this.#ring = ring;
    try {
      if (!this.file.named) await this.#save('adopt', ring);
      return isSame ? 'same' : 'adopted';
    } catch {
      return 'failed';
    }
  }

  async #applyAction(action: KeyAction, key: string | undefined): Promise<GossipKeysReply> {
    const ring = this.#ring.keys.map(toRingKey);
    const refuse = (reason: string): GossipKeysReply => ({ outcome: 'refused', reason, keys: toKeyViews(ring) });
    if (action !== 'list' && !isKey(action, key)) return refuse('not a key: expected base64 of 16, 24 or 32 bytes');
    const plan = planKeys(ring, action, parseRingKey(key ?? ''), membershipLimits.keysMax);
    if (plan.outcome === 'refused') return refuse(plan.reason);
    if (plan.outcome === 'done') {
      try {
        const revision = Math.min(this.#ring.revision + (action === 'install' ? 0 : 1), keyRevisionMax);
        await this.#save(action, { revision, keys: plan.keys.map(({ text }) => text) });
      } catch (error) {
        return refuse(`its keyring file cannot be written: ${getErrorMessage(error).slice(0, 200)}`);
      }
    }
    return { outcome: plan.outcome, keys: toKeyViews(plan.keys) };
  }

  /** Saves the keys to the file, and then applies them. @throws Error of the file system. The node then still uses the old keys. */
  async #save(action: string, ring: KeyRing): Promise<void> {
    await this.file.write(ring);
    this.#ring = ring;
    for (const text of ring.keys) this.keyring.add(toKeyBytes(text));
    const [primary] = ring.keys;
    if (primary !== undefined) this.keyring.use(toKeyBytes(primary));
    this.#cancelRetiring();
    if (action === 'adopt')
      this.#cancelRetiring = this.dependencies.clock.callAfter(membershipLimits.retireKeysMs, () =>
        this.#removeOldKeys(),
      );
    else this.#removeOldKeys();
    const keys = toKeyViews(ring.keys.map(toRingKey));
    this.dependencies.log.info({ action, revision: ring.revision, keys }, `gossip keys changed: ${action}`);
  }

  #removeOldKeys(): void {
    for (const key of this.keyring.keys) if (!this.#ring.keys.includes(toKeyText(key))) this.keyring.remove(key);
  }
}

const isKey = (action: KeyAction, key: string | undefined): key is string =>
  key !== undefined && (isKeyText(key) || (action !== 'install' && fingerprint.test(key)));

const parseRingKey = (text: string): RingKey => (isKeyText(text) ? toRingKey(text) : { text, fingerprint: text });
