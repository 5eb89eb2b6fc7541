import {
  type BodyOf,
  type Member,
  type MembershipStats,
  type ReplyOf,
  type RequestOf,
  type bootstrapGossip,
  type examineGossip,
  type gossipKeys,
  memberDead,
  memberJoined,
  memberLeft,
  memberSuspected,
  memberUpdated,
  membershipMetrics,
  type nodeAttributes,
} from '@das/contracts';
import type { Cancel, NodeId, Clock } from '@das/kernel';
import { BUS, CLOCK, CredentialFile, LOGGER, type Logger, NODE_ID, StartError } from '@das/platform';
import type { MemberlistPorts } from '@das/memberlist';
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import type { ServiceBus } from '@das/messaging';
import { MembershipSettings } from './config.js';
import { membershipLimits } from './limits.js';
import { Discovery } from './discovery/discovery.js';
import { type MemberEventKind, GossipMembers } from './gossip/gossip-members.js';
import { GossipPortService } from './gossip/gossip-port.service.js';
import { chooseProfile, type Profile } from './gossip/gossip-options.js';
import type { KeyRing } from './core/key-ring.js';
import { KeySourceService } from './keys/key-source.service.js';
import { GossipKeys } from './keys/keys.js';
import { RegistrationService } from './keys/registration.service.js';
import { GossipNotesService } from './gossip-notes.service.js';

const announcements = {
  joined: memberJoined,
  suspected: memberSuspected,
  dead: memberDead,
  left: memberLeft,
  updated: memberUpdated,
} as const satisfies Record<MemberEventKind, unknown>;

/** The components that are created at the start of the service. */
interface Running {
  readonly gossip: GossipMembers;
  readonly profile: Profile;
  readonly keys: GossipKeys;
  readonly discovery: Discovery;
  readonly cancelCounting: Cancel;
}

/** Starts and stops gossip and discovery. Publishes each change of a member on the message bus, for the other services of this node. */
@Injectable()
export class MembershipService implements OnApplicationBootstrap, OnModuleDestroy {
  #running: Running | undefined;
  #stopping: Promise<void> | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly settings: MembershipSettings,
    private readonly notes: GossipNotesService,
    private readonly keySource: KeySourceService,
    private readonly port: GossipPortService,
    private readonly credential: CredentialFile,
    private readonly registration: RegistrationService,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    const place = await this.port.resolve();
    const ring = await this.keySource.find(place.bind);
    const ports = await this.port.open(place);
    try {
      this.#running = await this.#start(ports, ring);
      this.registration.describe({ address: this.#running.gossip.shownAddress, labels: this.settings.DAS_LABELS });
    } catch (error) {
      await ports.transport.close();
      throw error;
    }
  }

  /** NestJS calls this method before the bus closes, so the last events can still be published. */
  async onModuleDestroy(): Promise<void> {
    if (this.#running !== undefined) this.#stopping ??= stopAll(this.#running);
    await this.#stopping;
  }

  listMembers(): Member[] {
    return this.#active.gossip.listMembers();
  }

  applyAttributes(attributes: BodyOf<typeof nodeAttributes>): void {
    this.#running?.gossip.facts.applyAttributes(attributes);
    const { service: _, ...facts } = attributes;
    this.registration.describe(facts);
  }

  bootstrap(): ReplyOf<typeof bootstrapGossip> {
    const { gossip, keys } = this.#active;
    const label = this.settings.DAS_GOSSIP_LABEL;
    return {
      by: this.node,
      address: gossip.address,
      label,
      revision: keys.ring.revision,
      keys: [...keys.ring.keys],
    };
  }

  performKeyAction({ action, key }: RequestOf<typeof gossipKeys>): Promise<ReplyOf<typeof gossipKeys>> {
    return this.#active.keys.act(action, key);
  }

  async examine(members: readonly NodeId[]): Promise<ReplyOf<typeof examineGossip>> {
    const { list } = this.#active.gossip;
    // A single lost packet is normal.
    const pingTwice = (name: NodeId) => list.ping(name).catch(() => list.ping(name));
    const replies = await Promise.allSettled(members.map(pingTwice));
    return {
      silent: members.filter((_, at) => replies[at]?.status === 'rejected'),
      hasNamesake: this.notes.hasNamesake,
    };
  }

  getStats(): MembershipStats {
    const { gossip, keys, profile } = this.#active;
    return {
      node: this.node,
      address: gossip.shownAddress,
      profile,
      label: this.settings.DAS_GOSSIP_LABEL,
      encrypted: keys.ring.keys.length > 0,
      healthScore: gossip.list.healthScore,
      members: gossip.counts,
      notes: this.notes.counts,
    };
  }

  get #active(): Running {
    if (this.#running === undefined) throw new StartError('membership has not started');
    return this.#running;
  }

  async #start(ports: MemberlistPorts, ring: KeyRing): Promise<Running> {
    const { node, clock, bus, log, notes } = this;
    const context = { node, clock, bus, log };
    const publishEvent = (kind: MemberEventKind, member: Member): void =>
      bus.publish(announcements[kind], { reportedBy: node, member });
    const profile = await chooseProfile(this.settings, context, notes);
    const gossip = new GossipMembers(context, { ...this.settings, DAS_GOSSIP_PROFILE: profile }, ports, {
      notes,
      keys: ring.keys,
      role: this.credential.current?.role,
      listener: publishEvent,
    });
    const keys = new GossipKeys(gossip.list.keyring, this.keySource.file, ring, context);
    const dependencies = { keys, notes, rng: ports.rng, label: this.settings.DAS_GOSSIP_LABEL };
    const discovery = new Discovery(context, gossip, dependencies);
    const cancelCounting = clock.callEvery(membershipLimits.countedEveryMs, () => this.#publishMetrics());
    log.info({ address: gossip.address, encrypted: ring.keys.length > 0 }, `gossip address: ${gossip.shownAddress}`);
    const running = { gossip, profile, keys, discovery, cancelCounting };
    try {
      await discovery.start();
    } catch (error) {
      await stopAll(running);
      throw error;
    }
    return running;
  }

  #publishMetrics(): void {
    if (this.#running === undefined) return;
    const { healthScore, members, notes } = this.getStats();
    const { startedAt } = this.#running.gossip.facts;
    this.bus.publish(membershipMetrics, { node: this.node, startedAt, healthScore, members, notes });
  }
}

async function stopAll({ gossip, keys, discovery, cancelCounting }: Running): Promise<void> {
  cancelCounting();
  discovery.stop();
  keys.stop();
  await gossip.stop();
}
