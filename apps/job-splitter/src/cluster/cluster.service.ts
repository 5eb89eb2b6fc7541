import { Inject, Injectable } from '@nestjs/common';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import {
  type AlertsView,
  type Member,
  type NodeStatus,
  type NodeView,
  type ReplyOf,
  type Survival,
  type api,
  type Outage,
  Fault,
  checkSurvival,
  clusterMetrics,
  clusterActivity,
  clusterStatus,
  currentTerm,
  defineHealth,
  getLeader,
  listMembers,
  membershipStats,
  nodeMetrics,
  runChecks,
  limits,
  selectNodes,
  type Operation,
} from '@das/contracts';
import { type NodeId, type Clock, getErrorMessage } from '@das/kernel';
import { NODE_ID, BUS, CLOCK } from '@das/platform';
import { type ServiceBus, requestPages } from '@das/messaging';
import { shareResult } from '../shared/shared-result.js';
import { listNeighbours, readNodeRows, viewMembers, viewRows, type NodeRows, type Observations } from './node-views.js';

/** Timeout for the reply of one service, in milliseconds. */
const askMs = 2_000;
/** Timeout for the checks of the cluster, which take several requests (ms). */
const checksMs = 12_000;
const executorHealth = defineHealth('executor');
/** The nodes of a large cluster are cached for this time per node (ms). So reading them takes the same share of the CPU at any size. */
const cachedMsPerNode = 1;
/** Maximum age of the result of `readRecentNodes` (ms). */
const recentMs = 1_000;

export type LeaderView = ReplyOf<typeof getLeader>;

interface ClusterView {
  readonly nodes: NodeView[];
  readonly leader: LeaderView | undefined;
}

/** Reports the nodes, their load and the leader, as this node knows them. */
@Injectable()
export class ClusterService {
  #cached: { readonly until: number; readonly view: ClusterView } | undefined;
  /** The requests of a large cluster share one read. */
  #reading: Promise<ClusterView> | undefined;
  /** The last list that the store has returned. It serves during an outage of the database. */
  #rows: NodeRows | undefined;

  /** Like {@link readNodes}, but all calls within a second share one read. */
  readonly readRecentNodes: () => Promise<ClusterView>;
  /** Returns the names of the nodes on this machine. All calls within a second share one read. @throws like {@link readMembers}. */
  readonly readNeighbours: () => Promise<ReadonlySet<NodeId>>;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Pick<Clock, 'monotonic'>,
  ) {
    this.readRecentNodes = shareResult(
      clock,
      () => recentMs,
      () => this.readNodes(),
    );
    this.readNeighbours = shareResult(
      clock,
      () => recentMs,
      async () => listNeighbours(await this.readMembers(), node),
    );
  }

  /**
   * Returns all nodes with their load, and the leader with its term. The result contains no load if the telemetry service does not reply,
   * and no leader if the election service does not reply.
   * @throws Fault if the membership service does not reply.
   */
  async readNodes(): Promise<ClusterView> {
    if (this.#cached === undefined) return this.#readNow();
    if (this.clock.monotonic() < this.#cached.until) return this.#cached.view;
    return (this.#reading ??= this.#readNow().finally(() => (this.#reading = undefined)));
  }

  async #readNow(): Promise<ClusterView> {
    const asked = this.readLeader().catch(() => undefined);
    const [members, leader, loads] = await Promise.all([
      this.readMembers(),
      asked,
      this.readLoads(),
      this.#updateRows(),
    ]);
    const nodes = this.#view({ self: this.node, members, loads, leader: leader?.leader });
    const view = { nodes: nodes.sort((one, other) => (one.name < other.name ? -1 : 1)), leader };
    const until = this.clock.monotonic() + cachedMsPerNode * nodes.length;
    this.#cached = nodes.length > limits.listedNodesMax ? { until, view } : undefined;
    return view;
  }

  async #updateRows(): Promise<void> {
    if (this.bus.role !== undefined) this.#rows = await readNodeRows(this.bus).catch(() => this.#rows);
  }

  #view(seen: Observations): NodeView[] {
    if (this.bus.role === undefined) return viewMembers(seen);
    if (this.#rows !== undefined) return viewRows(this.#rows, seen);
    // The database has not replied yet. Gossip can be forged, so it gives no node a role or an address.
    return viewMembers(seen).map(({ role: _, restUrl: __, ...view }) => ({ ...view, isUnlisted: true }));
  }

  /**
   * Returns the leader and its term.
   * @throws Fault if the election service of this node does not reply.
   */
  readLeader(): Promise<LeaderView> {
    return this.#askOwnNode(getLeader);
  }

  /**
   * Returns the active alerts, and those that ended in the last 24 hours.
   * @throws Fault if no telemetry service replies.
   */
  async readAlerts(): Promise<AlertsView> {
    const { body } = await this.bus.request(clusterActivity, {}, { timeoutMs: askMs });
    return { alerts: body.alerts };
  }

  /** Runs the checks of the cluster. @throws Fault if no telemetry service replies. */
  async runChecks(): Promise<ReplyOf<typeof runChecks>> {
    return (await this.bus.request(runChecks, {}, { timeoutMs: checksMs })).body;
  }

  /** Returns whether the cluster survives the loss of one machine. @throws Fault if no telemetry service replies. */
  async readSurvival(): Promise<Survival> {
    return (await this.bus.request(checkSurvival, {}, { timeoutMs: checksMs })).body;
  }

  /** Returns the metrics of the cluster and of this node's other services. If a service does not reply, its metrics are omitted. */
  async readMetrics(): Promise<string> {
    const texts = await Promise.allSettled([
      this.#askOwnNode(nodeMetrics).then(({ text }) => text),
      this.#askOwnNode(clusterMetrics).then(({ gzip }) => decompress(gzip)),
    ]);
    return texts.map((text) => (text.status === 'fulfilled' ? text.value : '')).join('');
  }

  /** Returns the reasons why this node cannot run jobs. Returns an empty list if the node is ready. */
  async checkReadiness(): Promise<string[]> {
    return (await this.listOutages()).map(formatOutage);
  }

  /** Like {@link checkReadiness}, with the component of each reason. */
  async listOutages(): Promise<Outage[]> {
    if (!this.bus.connected) return [toOutage('bus', 'not connected')];
    const reasons = await Promise.all([this.checkStore(), this.checkLeader(), this.checkExecutor()]);
    return reasons.filter((reason) => reason !== undefined);
  }

  /** A node need not have an executor, so a missing reply is no reason. */
  private async checkExecutor(): Promise<Outage | undefined> {
    const asked = this.bus.request(executorHealth, {}, { node: this.node, timeoutMs: askMs, once: true });
    const health = (await asked.catch(() => undefined))?.body;
    return health?.ready === false ? toOutage('executor', health.reasons.join('; ')) : undefined;
  }

  private async checkStore(): Promise<Outage | undefined> {
    const asked = this.bus.request(currentTerm, {}, { timeoutMs: askMs });
    return asked.then(
      () => undefined,
      (error: unknown) => toOutage('store', getErrorMessage(error)),
    );
  }

  private async checkLeader(): Promise<Outage | undefined> {
    return this.readLeader().then(
      ({ leader, noLeaderReason }) =>
        leader === undefined ? toOutage('leader', noLeaderReason ?? 'unknown') : undefined,
      (error: unknown) => toOutage('leader', getErrorMessage(error)),
    );
  }

  /**
   * Returns the members that this node knows from the gossip protocol.
   * @throws Fault if the membership service does not reply.
   */
  async readMembersView(query: Parameters<typeof selectNodes>[1]): Promise<ReplyOf<typeof api.listMembers>> {
    if (query.state === 'drained')
      throw new Fault('REQUEST_INVALID', 'gossip does not know which nodes are drained', {
        hint: 'run das nodes --state drained',
      });
    const [members, gossip] = await Promise.all([
      this.readMembers(),
      this.#askOwnNode(membershipStats).catch(() => undefined),
    ]);
    const { nodes, ...page } = selectNodes(
      members.map((member) => ({ ...member, name: member.node })),
      query,
    );
    return { reportedBy: this.node, members: nodes.map(({ name: _, ...member }) => member), gossip, ...page };
  }

  async readMembers(): Promise<readonly Member[]> {
    const pages = await requestPages(this.bus, listMembers, { node: this.node, timeoutMs: askMs });
    return pages.flatMap(({ members }) => members);
  }

  private async readLoads(): Promise<ReadonlyMap<NodeId, NodeStatus>> {
    const pages = await requestPages(this.bus, clusterStatus, { timeoutMs: askMs }).catch(() => []);
    return new Map(pages.flatMap(({ nodes }) => nodes).map((status) => [status.node, status]));
  }

  async #askOwnNode<Reply>(operation: Operation<Record<string, never>, Reply>): Promise<Reply> {
    return (await this.bus.request(operation, {}, { node: this.node, timeoutMs: askMs })).body;
  }
}

/** The limits for labels keep the text of the metrics far below this size. */
const metricsBytesMax = 64 * 1024 * 1024;
const decompress = async (base64: string): Promise<string> =>
  String(await promisify(gunzip)(Buffer.from(base64, 'base64'), { maxOutputLength: metricsBytesMax }));

export const formatOutage = ({ component, quote }: Outage): string => `${component}: ${quote}`;

const toOutage = (component: Outage['component'], quote: string): Outage => ({ code: 'outage', component, quote });
