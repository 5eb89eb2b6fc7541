import type { Member, MemberState } from '@das/contracts';
import {
  type Delegates,
  type Member as Gossiped,
  Memberlist,
  type MemberlistPorts,
  formatAddress,
} from '@das/memberlist';
import type { ServiceContext } from '@das/platform';
import type { MembershipConfig } from '../config.js';
import { membershipLimits } from '../limits.js';
import { decodeMeta } from '../core/meta.js';
import { DepartedMembers, type KnownMember } from '../core/presence.js';
import { RoundTrips } from '../core/round-trips.js';
import { describeAddress } from './bus-address.js';
import { createDelegates } from './gossip-delegates.js';
import { toMemberlistOptions } from './gossip-options.js';
import { toMember } from './member-view.js';
import type { GossipNotesService } from '../gossip-notes.service.js';
import { PublishedAttributes } from './published-attributes.js';
import type { MemberEventKind, MemberListener } from './member-events.js';

/** Runs gossip on this node, and lists the members in the format that all services use. */
export class GossipMembers {
  readonly facts: PublishedAttributes;
  readonly list: Memberlist;
  readonly #departed = new DepartedMembers<Gossiped>(membershipLimits.rememberMs, membershipLimits.departedMax);
  readonly #roundTrips = new RoundTrips();

  /**
   * Starts gossip. This node becomes a member at once, so `options.listener` first receives the event `joined` for this node.
   * @throws MemberlistError CONFIG_INVALID. The caller must then close `ports.transport`.
   */
  constructor(
    private readonly context: Pick<ServiceContext, 'node' | 'bus' | 'clock' | 'log'>,
    config: MembershipConfig,
    private readonly ports: MemberlistPorts,
    private readonly options: {
      readonly notes: GossipNotesService;
      readonly keys: readonly string[];
      readonly role?: Member['role'];
      readonly listener: MemberListener;
    },
  ) {
    const { notes, keys } = options;
    this.facts = new PublishedAttributes(context, config.DAS_LABELS, notes, options.role);
    this.list = new Memberlist(toMemberlistOptions(context.node, config, keys), ports, this.#bindDelegates());
    this.facts.start(() => void this.#updateAttributes());
    if (config.DAS_ROUTE_FILE !== undefined) this.facts.followRoute(config.DAS_ROUTE_FILE);
  }

  get address(): string {
    return formatAddress(this.ports.transport.address);
  }

  /** The address as people see it. */
  get shownAddress(): string {
    return describeAddress(this.ports.transport.address);
  }

  /** Other members that are alive or suspect. */
  get others(): readonly Gossiped[] {
    return this.list.members.filter(({ name }) => name !== this.context.node);
  }

  get counts(): Record<MemberState, number> {
    const counts = { alive: 0, suspect: 0, dead: 0, left: 0 };
    for (const { state } of this.#listAll()) counts[state] += 1;
    return counts;
  }

  /**
   * Returns all known members as this node sees them: alive, suspect, dead and left. The reported state of a member can be wrong. Dead and
   * left members are removed after some time.
   */
  listMembers(): Member[] {
    const now = this.ports.clock.now();
    return this.#listAll().map((member) => toMember(member, now, this.#roundTrips.get(member.name)));
  }

  findMember(name: string): KnownMember | undefined {
    const found = this.list.known.find((member) => member.name === name);
    return found && { state: found.state, address: formatAddress(found), startedAt: decodeMeta(found.meta)?.startedAt };
  }

  /** Announces that this node leaves, and closes the port. Waits at most {@link membershipLimits.leaveTimeoutMs} for the announcement. */
  async stop(): Promise<void> {
    this.facts.stop();
    await this.list.leave(membershipLimits.leaveTimeoutMs).catch((error: unknown) => {
      this.context.log.info({ err: error }, 'left the cluster, but some members may not have been notified');
    });
    await this.list.shutdown();
  }

  #listAll(): Gossiped[] {
    const { known } = this.list;
    const names = new Set(known.map(({ name }) => name));
    return [...known, ...this.#departed.list(this.context.clock.monotonic()).filter(({ name }) => !names.has(name))];
  }

  #bindDelegates(): Delegates {
    return createDelegates({
      self: this.context.node,
      startedAt: this.facts.startedAt,
      clock: this.context.clock,
      notes: this.options.notes,
      encodeMeta: (limit) => this.facts.encode(limit),
      onMemberChanged: (kind, member) => this.#onMemberChanged(kind, member),
      onProbed: (name, rttMs) => this.#roundTrips.recordProbe(name, rttMs),
    });
  }

  #onMemberChanged(kind: MemberEventKind, gossiped: Gossiped): void {
    const { log, clock } = this.context;
    if (kind === 'dead' || kind === 'left') {
      this.#departed.recordDeparture(gossiped, clock.monotonic());
      this.#roundTrips.removeMember(gossiped.name);
    } else if (kind === 'joined') {
      this.#departed.recordReturn(gossiped.name);
      this.#roundTrips.addMember(gossiped.name);
    }
    const member = toMember(gossiped, this.ports.clock.now());
    const level = kind === 'updated' ? 'debug' : 'info';
    log[level](
      { member: member.node, state: member.state, address: member.address },
      `${member.node} ${descriptions[kind]}`,
    );
    this.options.listener(kind, member);
  }

  async #updateAttributes(): Promise<void> {
    await this.list.update(membershipLimits.updateTimeoutMs).catch((error: unknown) => {
      this.context.log.debug({ err: error }, 'new attributes have not reached all members yet');
    });
  }
}

const descriptions: Readonly<Record<MemberEventKind, string>> = {
  joined: 'is alive',
  suspected: 'is suspect',
  dead: 'is dead',
  left: 'left',
  updated: 'has new attributes',
};
