import { connect } from 'node:net';
import {
  type Member,
  type ReplyOf,
  checkedAddressesMax,
  examineDatabase,
  examineGossip,
  examineNode,
  examineReplication,
  listMembers,
} from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { type ServiceBus, requestPages } from '@das/messaging';
import { BUS, CLOCK, CommonSettings, CredentialFile, NODE_ID, readCertificateExpiry } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { type CheckedFacts, isLoopback } from '../core/alerts/cluster-checks.js';
import { type FaultToleranceAssessment, assessFaultTolerance } from '../core/alerts/survival.js';
import { TelemetryView } from '../core/view.js';

const connectMs = 1_500;
const timeoutMs = 2_500;

/** Collects the facts for the checks of the cluster. */
@Injectable()
export class ClusterChecksService {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly view: TelemetryView,
    private readonly credentials: CredentialFile,
    private readonly common: CommonSettings,
  ) {}

  /** Asks the database and all alive nodes. @throws Fault if the store or the membership service does not reply. */
  async examineCluster(): Promise<CheckedFacts> {
    const { bus, clock } = this;
    const alive = await this.#listAlive();
    const askedAt = clock.monotonic();
    const { body: database } = await bus.request(examineDatabase, {}, { timeoutMs });
    const repliedAt = clock.monotonic();
    const direct = alive.filter(({ route, address }) => route === undefined && address !== 'bus');
    const examine = async (member: Member) => {
      const { node } = member;
      const earliest = database.now + clock.monotonic() - repliedAt;
      const peers = listPeers(member, direct);
      const request = { addresses: listAddresses(peers) };
      const members = peers.flatMap((peer) => (isLoopback(peer.address) ? [] : peer.node));
      const gossip = bus.request(examineGossip, { members }, { node, timeoutMs }).catch(() => undefined);
      const reply = await bus.request(examineNode, request, { node, timeoutMs }).catch(() => undefined);
      if (reply === undefined) return member;
      const { now, ...facts } = reply.body;
      const latest = database.now + clock.monotonic() - askedAt;
      return {
        ...member,
        ...facts,
        ...(await gossip)?.body,
        clockErrorMs: Math.max(0, earliest - now, now - latest),
      };
    };
    return { database, nodes: await Promise.all(alive.map(examine)) };
  }

  /** Asks the servers whether the cluster survives the loss of one machine. @throws Fault like {@link examineCluster}. */
  async examineSurvival(): Promise<FaultToleranceAssessment> {
    const { body } = await this.bus.request(examineReplication, {}, { timeoutMs });
    // The list of a large cluster is costly, and it does not change the verdict about a single database.
    return assessFaultTolerance(body, body.synchronousNames === '' ? [] : await this.#listAlive());
  }

  async #listAlive(): Promise<Member[]> {
    const pages = await requestPages(this.bus, listMembers, { node: this.node, timeoutMs });
    return pages
      .flatMap(({ members }) => members)
      .filter(({ state, version }) => state === 'alive' && version !== undefined);
  }

  /** Returns the facts of this node. */
  async examineSelf(announced: readonly string[]): Promise<ReplyOf<typeof examineNode>> {
    // A loopback cluster needs no connection to another machine, and a worker can announce any address.
    const addresses = this.common.DAS_LOOPBACK === 'true' ? [] : announced;
    const now = this.clock.now();
    const reached = await Promise.all(addresses.map((address) => canConnect(address).catch(() => false)));
    const { current } = this.credentials;
    const credential = current && {
      issuedAt: current.issuedAt,
      expiresAt: current.expiresAt,
      caExpiresAt: readCertificateExpiry(current.ca),
      isBusShared: current.natsJwt === undefined,
    };
    const freeDiskBytes = this.view.findOwnStatus(this.clock.monotonic())?.machine?.diskBytes;
    return { now, credential, freeDiskBytes, unreachable: addresses.filter((_, index) => !reached[index]) };
  }
}

/**
 * Returns the members that a node tries to reach. Nodes behind relays or NAT are not in `direct`, because they need no direct connections.
 * Each node tries the members that follow it, so that in a large cluster, all nodes do not connect to the same few.
 */
function listPeers(self: Member, direct: readonly Member[]): Member[] {
  const at = direct.indexOf(self);
  if (at < 0) return [];
  const following = direct.slice(at + 1, at + 1 + checkedAddressesMax);
  return [...following, ...direct.slice(0, Math.min(at, checkedAddressesMax - following.length))];
}

/** Returns the gossip and REST addresses of members. */
function listAddresses(peers: readonly Member[]): string[] {
  const addresses = peers.flatMap(({ address, restUrl = '' }) => [address, /\/\/([^/]+:\d+)/.exec(restUrl)?.[1] ?? []]);
  return addresses
    .flat()
    .filter((address) => !isLoopback(address))
    .slice(0, checkedAddressesMax);
}

function canConnect(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const [, host = '', port = ''] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
    const socket = connect({ host, port: Number(port), timeout: connectMs });
    for (const event of ['connect', 'timeout', 'error'])
      socket.on(event, () => {
        socket.destroy();
        resolve(event === 'connect');
      });
  });
}
