import { bootstrapGossip, type BodyOf, memberPresence } from '@das/contracts';
import { type Cancel, deleteOldest, getErrorMessage } from '@das/kernel';
import type { ServiceContext } from '@das/platform';
import { mustJoin } from '../core/presence.js';
import { type GossipMembers, nameConflictMessage } from '../gossip/gossip-members.js';
import { type FoundNode, JoinQueue } from './join-queue.js';
import { KeyAdoption, type DiscoveryDependencies } from '../keys/key-adoption.js';
import { membershipLimits } from '../limits.js';

/**
 * Finds other nodes over NATS. A new node joins any control node, and announces the address of its gossip once. The first five members by
 * name, the announcers, repeat their announcements, and join each announced node that they do not know as a member. Each half of a
 * partitioned cluster has its own announcers.
 * So a cluster needs no configured addresses, and the halves of a partitioned cluster find each other again. Memberlist alone does not join
 * the halves again.
 * Discovery never declares a node dead, so an outage of NATS is harmless for nodes with a gossip port.
 */
export class Discovery {
  readonly #cancels = new Set<Cancel>();
  readonly #queue: JoinQueue;
  readonly #adoption: KeyAdoption;
  /** The latest announcements of the nodes whose names come before the name of this node. */
  readonly #earlier = new Map<string, { readonly at: number; readonly revision: number }>();
  /** The result of the last check while the bus was connected. Otherwise, all nodes would announce themselves after an outage. */
  #wasAnnouncer = true;
  #stopped = false;

  constructor(
    private readonly context: Pick<ServiceContext, 'node' | 'bus' | 'clock'>,
    private readonly gossip: GossipMembers,
    private readonly dependencies: DiscoveryDependencies,
  ) {
    const others = (): number => gossip.others.length;
    this.#adoption = new KeyAdoption(context, { ...dependencies, countOthers: others });
    this.#queue = new JoinQueue({
      clock: context.clock,
      rng: dependencies.rng,
      countOthers: others,
      isMissing: (found) => this.#isMissing(found),
      join: (found) => this.#join(found),
    });
  }

  /**
   * Starts to announce this node and to look for other nodes.
   * @throws Error of the bus. Call {@link stop} afterwards to release everything that was started.
   */
  async start(): Promise<void> {
    const { bus, clock } = this.context;
    const { presenceSoonMs, presenceEveryMs, announcersMax } = membershipLimits;
    this.#cancels.add(await bus.subscribe(memberPresence, (presence) => this.#onPresence(presence)));
    this.#cancels.add(bus.onConnection((up) => void (up && this.#wasAnnouncer && this.#publishPresence())));
    const repeatIfFew = (): void => void (this.gossip.others.length < announcersMax && this.#publishPresence());
    for (const afterMs of presenceSoonMs) this.#cancels.add(clock.callAfter(afterMs, repeatIfFew));
    this.#cancels.add(clock.callEvery(presenceEveryMs, () => this.#repeatPresence()));
    this.#publishPresence();
    void this.#requestBootstrap();
  }

  stop(): void {
    this.#stopped = true;
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
    this.#adoption.stop();
    this.#queue.stop();
  }

  /** An announcer with older keys does not count, because the other nodes must learn of the newer keys. */
  #isAnnouncer(): boolean {
    const since = this.context.clock.monotonic() - membershipLimits.announcerSilentMs;
    const announcers = this.gossip.others.filter(({ name }) => {
      const heard = this.#earlier.get(name);
      return heard !== undefined && heard.at >= since && heard.revision >= this.dependencies.keys.ring.revision;
    });
    return announcers.length < membershipLimits.announcersMax;
  }

  #repeatPresence(): void {
    if (!this.context.bus.connected) return;
    this.#wasAnnouncer = this.#isAnnouncer();
    if (this.#wasAnnouncer) this.#publishPresence();
  }

  #publishPresence(): void {
    const { address, facts } = this.gossip;
    const { keys, label } = this.dependencies;
    const { revision } = keys.ring;
    const { startedAt } = facts;
    this.context.bus.publish(memberPresence, { node: this.context.node, address, startedAt, label, revision });
  }

  /** Requests the gossip address of any other node, so that this node need not wait until another node announces itself. */
  async #requestBootstrap(): Promise<void> {
    const { bus, node } = this.context;
    try {
      const { body } = await bus.request(bootstrapGossip, { node }, { timeoutMs: membershipLimits.bootstrapTimeoutMs });
      const { by, address, revision, label } = body;
      if (label === this.dependencies.label) this.#onFound({ node: by, address, revision, startedAt: undefined });
    } catch {
      // No other node is running yet. Nodes that start later announce themselves.
    }
  }

  #onPresence(presence: BodyOf<typeof memberPresence>): void {
    const { node } = this.context;
    const { facts, address } = this.gossip;
    if (presence.node === node) {
      if (presence.startedAt !== facts.startedAt || presence.address !== address)
        this.dependencies.notes.note('ownName', nameConflictMessage(node, presence.address));
      return;
    }
    // Ignore nodes with another label. They belong to another cluster on the same bus, and the two clusters reject each other's gossip.
    if (presence.label !== this.dependencies.label) return;
    if (presence.node < node)
      this.#earlier.set(presence.node, { at: this.context.clock.monotonic(), revision: presence.revision });
    deleteOldest(this.#earlier, membershipLimits.joinsMax);
    this.#onFound(presence);
  }

  /** Joins another node. If that node has newer encryption keys, requests these keys first, because the join may fail without them. */
  #onFound(found: FoundNode): void {
    if (this.#stopped || found.node === this.context.node) return;
    const isAsked = this.#adoption.considerOffer(found, (offer, adopted) => this.#onKeysRequested(offer, adopted));
    if (!isAsked) this.#queue.add(found);
  }

  #onKeysRequested(found: FoundNode, adopted: boolean): void {
    if (adopted) {
      this.#queue.resetBackoff();
      // Announce that this node now has the newer keys. Other nodes with old keys can then request them from this node.
      this.#repeatPresence();
    }
    this.#queue.add(found);
  }

  /** Only announcers react to announcements. Otherwise, each of 1,000 nodes that start together would try to join all others. */
  #isMissing({ node, address, startedAt }: FoundNode): boolean {
    if (startedAt !== undefined && !this.#isAnnouncer()) return false;
    const known = this.gossip.findMember(node);
    return mustJoin({ address, startedAt: startedAt ?? known?.startedAt ?? 0 }, known);
  }

  async #join(found: FoundNode): Promise<boolean> {
    const { node, address, revision } = found;
    const { notes } = this.dependencies;
    try {
      await this.gossip.list.join([`${node}/${address}`]);
      return true;
    } catch (error) {
      const differs = await this.#adoption.hasDifferentKeys(found);
      if (this.#stopped) return false;
      const remedy = 'run das cluster rotate-keys gossip - on one node, with the primary key of the other';
      if (differs)
        notes.note(
          'keysDiffer',
          `node ${node} has different gossip keys of the same revision (${revision}): ${remedy}`,
          node,
        );
      else
        notes.note('joinFailed', `node ${node} announced itself but cannot be joined: ${getErrorMessage(error)}`, node);
      return false;
    }
  }
}
