import { type Cancel, type Clock, getErrorMessage, getBackoffMs } from '@das/kernel';
import { type Resolver, formatAddress, parseIp } from '@das/memberlist';
import { type Seed, parseSeed } from '../core/seed.js';
import type { GossipMembers } from '../gossip/gossip-members.js';
import { membershipLimits } from '../limits.js';
import type { GossipNotes } from '../gossip-notes.js';

/**
 * Joins the configured seeds, except those that are already present members. While this node knows no other member, it tries again after
 * growing pauses. While it knows other members, it tries every 30 s. So the parts of a partitioned cluster find each other again, even if
 * no message bus connects them.
 */
export class Seeds {
  #cancel: Cancel = () => undefined;
  #round = 0;
  #triedAt = Number.NEGATIVE_INFINITY;
  #stopped = false;

  /** `port`: the port of seeds that are configured without a port. */
  constructor(
    private readonly seeds: readonly string[],
    private readonly gossip: Pick<GossipMembers, 'list' | 'others'>,
    private readonly dependencies: {
      readonly clock: Clock;
      readonly notes: GossipNotes;
      readonly resolver: Resolver;
      readonly port: number;
    },
  ) {}

  start(): void {
    if (this.seeds.length > 0) void this.#checkSeeds();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  async #checkSeeds(): Promise<void> {
    const { clock } = this.dependencies;
    const { seedPauseFirstMs, seedPauseMaxMs } = membershipLimits;
    const isAlone = this.gossip.others.length === 0;
    if (isAlone || clock.monotonic() - this.#triedAt >= seedPauseMaxMs) {
      this.#triedAt = clock.monotonic();
      for (const seed of this.seeds) await this.#joinSeed(seed);
    }
    if (this.#stopped) return;
    this.#round = isAlone ? this.#round + 1 : 0;
    // While other members are present, this check runs every second, so that the node soon notices when it is alone. But it joins the
    // seeds only every 30 s.
    const pauseMs = getBackoffMs(seedPauseFirstMs, Math.max(0, this.#round - 1), seedPauseMaxMs);
    this.#cancel = clock.callAfter(pauseMs, () => void this.#checkSeeds());
  }

  async #joinSeed(text: string): Promise<void> {
    const seed = parseSeed(text, this.dependencies.port);
    for (const address of await this.#resolveSeed(seed)) {
      const isPresent = this.gossip.list.members.some((member) => formatAddress(member) === address);
      if (!this.#stopped && !isPresent) await this.#join(text, `${seed.name}${address}`);
    }
  }

  async #join(seed: string, address: string): Promise<void> {
    try {
      await this.gossip.list.join([address]);
    } catch (error) {
      const detail = `seed ${seed} cannot be joined: ${getErrorMessage(error)}; retrying`;
      if (!this.#stopped) this.dependencies.notes.note('seedSilent', detail, seed);
    }
  }

  /** Returns the addresses of a seed, or an empty list if the host name cannot be resolved. The resolver logs the reason. */
  async #resolveSeed({ host, port }: Seed): Promise<string[]> {
    const literal = parseIp(host);
    const found = literal === undefined ? await this.dependencies.resolver.resolve(host).catch(() => []) : [literal];
    return found.slice(0, membershipLimits.seedAddressesMax).map((addr) => formatAddress({ addr, port }));
  }
}

/** Logs host names that cannot be resolved. */
export class LoggingResolver implements Resolver {
  constructor(
    private readonly inner: Resolver,
    private readonly notes: GossipNotes,
  ) {}

  async resolve(host: string): Promise<readonly Uint8Array[]> {
    try {
      return await this.inner.resolve(host);
    } catch (error) {
      this.notes.note('seedUnresolved', `${host} cannot be resolved: ${getErrorMessage(error)}; retrying`, host);
      throw error;
    }
  }
}
