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
import { toMemberlistOptions } from './gossip-options.js';
import { toMember } from './member-view.js';
import type { GossipNotesService } from '../gossip-notes.service.js';
import { PublishedAttributes } from './published-attributes.js';

/**
 * Time after the start of a node in which it does not warn about an older node with the same name (ms). After a restart, this may be the
 * previous run of the node itself, which other nodes still report.
 */
const previousRunMs = 10_000;

/** `updated`: the member has new attributes or refuted a suspicion. */
export type MemberEventKind = 'joined' | 'suspected' | 'dead' | 'left' | 'updated';
/** Receives the events of each member once and in order. */
type MemberListener = (kind: MemberEventKind, member: Member) => void;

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

  /** Passes the events of the gossip library (memberlist) to this service. */
  #bindDelegates(): Delegates {
    return {
      nodeMeta: (limit) => this.facts.encode(limit),
      onJoin: (member) => this.#onMemberChanged('joined', member),
      onSuspect: (member) => this.#onMemberChanged('suspected', member),
      onLeave: (member) => this.#onMemberChanged(member.state === 'left' ? 'left' : 'dead', member),
      onUpdate: (member) => this.#onMemberChanged('updated', member),
      onRefute: (member) => this.#onMemberChanged('updated', member),
      onConflict: (existing, other) => this.#reportConflict(existing, other),
      onPing: ({ name }, rttMs) => this.#roundTrips.recordProbe(name, rttMs),
      onNote: ({ code, detail, peer }) => this.options.notes.note(code, detail, peer),
    };
  }

  #reportConflict(existing: Gossiped, other: Gossiped): void {
    const { node, clock } = this.context;
    const { notes } = this.options;
    const { startedAt } = this.facts;
    if (existing.name !== node) {
      const addresses = `${formatAddress(existing)} and ${formatAddress(other)}`;
      notes.note(
        'nameConflict',
        `two nodes are called ${other.name}, at ${addresses}; the second is ignored`,
        other.name,
      );
      return;
    }
    const isPreviousRun = (decodeMeta(other.meta)?.startedAt ?? 0) < startedAt;
    if (isPreviousRun && clock.now() - startedAt < previousRunMs) return;
    notes.note('ownName', nameConflictMessage(node, formatAddress(other)));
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

export const nameConflictMessage = (name: string, address: string): string =>
  `two processes run as node ${name}: the other one is at ${address}; start one of them with another --name`;
