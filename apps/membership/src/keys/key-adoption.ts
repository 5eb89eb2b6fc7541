import { type BodyOf, type ReplyOf, bootstrapGossip, bootstrapGossipFrom, type memberPresence } from '@das/contracts';
import { type Cancel, type NodeId, type Rng, deleteOldest } from '@das/kernel';
import type { ServiceContext } from '@das/platform';
import { BackOff } from '../core/back-off.js';
import { isNewer } from '../core/key-ring.js';
import type { Adoption, GossipKeys } from './keys.js';
import { membershipLimits } from '../limits.js';
import type { GossipNotesService } from '../gossip-notes.service.js';

export interface DiscoveryDependencies {
  readonly keys: GossipKeys;
  readonly notes: GossipNotesService;
  readonly rng: Rng;
  readonly label: string;
}

type Offer = Pick<BodyOf<typeof memberPresence>, 'node' | 'revision'>;

/**
 * The name under which failures of this node itself are recorded, for example if its keyring file cannot be written. The keys of any other
 * node would cause the same failure. So until the pause after such a failure has ended, this node requests no keys.
 */
const localFailure = '';

/**
 * Replaces old keys on a node that was stopped or disconnected during a key rotation.
 * The node requests the newer keys from any node that has a higher revision. The request uses NATS, which the cluster token protects.
 * Keys of a lower revision are never adopted. So removed keys do not return, whichever node starts first.
 */
export class KeyAdoption {
  readonly #backOff = new BackOff(membershipLimits.joinAgainFirstMs, membershipLimits.joinsMax);
  #cancel: Cancel = () => undefined;
  #isRequesting = false;
  /** Functions that consider the offers that arrived during a request. */
  readonly #waiting = new Map<NodeId, () => void>();
  #stopped = false;

  constructor(
    private readonly context: Pick<ServiceContext, 'bus' | 'clock' | 'node'>,
    private readonly dependencies: DiscoveryDependencies & { readonly countOthers: () => number },
  ) {}

  /**
   * Requests the keys of another node if they are newer than the keys of this node. When the request has ended, calls `done`. Its argument
   * `adopted` is true if this node now uses the newer keys.
   * Returns whether `done` will be called. If an earlier request is still running, the offer is considered after it, unless too many newer
   * offers arrive meanwhile. After a failure, starts no request until a pause has ended.
   */
  considerOffer<O extends Offer>(offer: O, done: (offer: O, adopted: boolean) => void): boolean {
    const { clock } = this.context;
    if (this.#stopped || !isNewer(offer.revision, this.dependencies.keys.ring)) return false;
    if (this.#isRequesting) {
      this.#waiting.set(offer.node, () => void (this.considerOffer(offer, done) || done(offer, false)));
      deleteOldest(this.#waiting, membershipLimits.joinsMax);
      return true;
    }
    const now = clock.monotonic();
    if (!this.#backOff.isReady(localFailure, now) || !this.#backOff.isReady(offer.node, now)) return false;
    this.#isRequesting = true;
    const { joinSpreadPerMemberMs, adoptSpreadMaxMs } = membershipLimits;
    const spreadMs = Math.min(adoptSpreadMaxMs, joinSpreadPerMemberMs * (1 + this.dependencies.countOthers()));
    this.#cancel = clock.callAfter(this.dependencies.rng() * spreadMs, () => void this.#adoptKeys(offer, done));
    return true;
  }

  /**
   * Returns whether an operator must choose between the keys of this node and of another node. This is necessary if both keyrings have the
   * same revision, so that neither is newer, but this node does not have the primary key of the other node.
   */
  async hasDifferentKeys({ node, revision }: Offer): Promise<boolean> {
    const { revision: own, keys } = this.dependencies.keys.ring;
    if (keys.length === 0 || revision !== own) return false;
    const [theirs] = (await this.#requestKeys(node))?.keys ?? [];
    return theirs !== undefined && !keys.includes(theirs);
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  async #adoptKeys<O extends Offer>(offer: O, done: (offer: O, adopted: boolean) => void): Promise<void> {
    const at = this.context.clock.monotonic();
    // The offer can come from a worker, which gives no keys. Any control node is asked then.
    const request = async () => (await this.#requestKeys(offer.node)) ?? this.#requestKeys(offer.node, bootstrapGossip);
    const reply = isNewer(offer.revision, this.dependencies.keys.ring) ? await request() : undefined;
    const outcome = reply === undefined || this.#stopped ? 'refused' : await this.dependencies.keys.adopt(reply);
    this.#isRequesting = false;
    if (this.#stopped) return;
    this.#report(offer, outcome);
    const isLocalFailure = outcome === 'named' || outcome === 'failed';
    if (outcome === 'adopted') this.#backOff.clear();
    else this.#backOff.recordFailure(isLocalFailure ? localFailure : offer.node, at, membershipLimits.adoptAgainMaxMs);
    done(offer, outcome === 'adopted');
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const consider of waiting) consider();
  }

  #report({ node, revision }: Offer, outcome: Adoption): void {
    const { notes, keys } = this.dependencies;
    const newer = `node ${node} has newer gossip keys (revision ${revision})`;
    switch (outcome) {
      case 'adopted':
        return notes.note('keysAdopted', `adopted the newer gossip keys of ${node} (revision ${revision})`);
      case 'named': {
        const remedy = `copy the keys into ${keys.namedFile ?? 'it'} and restart, or run das cluster rotate-keys gossip - with the primary key of the cluster`;
        return notes.note('keysStale', `${newer}, but the keyring file of this node is maintained by hand: ${remedy}`);
      }
      case 'failed':
        return notes.note('keysStale', `${newer}, but the keyring file of this node cannot be written`);
      case 'same':
      case 'refused':
        return;
    }
  }

  async #requestKeys(
    node: NodeId,
    operation = bootstrapGossipFrom,
  ): Promise<ReplyOf<typeof bootstrapGossipFrom> | undefined> {
    const options = { node, timeoutMs: membershipLimits.bootstrapTimeoutMs };
    const reply = await this.context.bus
      .request(operation, { node: this.context.node }, options)
      .catch(() => undefined);
    return reply?.body.label === this.dependencies.label ? reply.body : undefined;
  }
}
