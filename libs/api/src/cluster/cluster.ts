import { Inject, Injectable } from '@nestjs/common';
import {
  type AlertsView,
  Fault,
  type Member,
  type NodeStatus,
  type NodeView,
  type ReplyOf,
  type Survival,
  type api,
  checkSurvival,
  clusterActivity,
  clusterStatus,
  currentTerm,
  defineHealth,
  getLeader,
  listMembers,
  membershipStats,
  isAvailable,
  nodeMetrics,
  runChecks,
  limits,
  selectNodes,
  temporaryLabel,
} from '@das/contracts';
import { type NodeId, type Clock, getErrorMessage } from '@das/kernel';
import { NODE_ID, BUS, CLOCK } from '@das/platform';
import { type ServiceBus, requestPages } from '@das/messaging';

/** Timeout for the reply of one service, in milliseconds. */
const askMs = 2_000;
/** Timeout for the checks of the cluster, which take several requests (ms). */
const checksMs = 12_000;
const executorHealth = defineHealth('executor');
/** The nodes of a large cluster are cached for this time per node (ms). So reading them takes the same share of the CPU at any size. */
const cachedMsPerNode = 1;
const memoryStepBytes = 100_000_000;

export type LeaderView = ReplyOf<typeof getLeader>;

interface ClusterView {
  readonly nodes: NodeView[];
  readonly leader: LeaderView | undefined;
}

/** Reports the members, their load and the leader, as this node knows them. */
@Injectable()
export class Cluster {
  #cached: { readonly until: number; readonly view: ClusterView } | undefined;
  /** The requests of a large cluster share one read. */
  #reading: Promise<ClusterView> | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Pick<Clock, 'monotonic'>,
  ) {}

  /**
   * Returns all nodes with their load. The result contains no load if the telemetry service does not reply. No node is marked as the leader
   * if the election service does not reply.
   * @throws Fault if the membership service does not reply.
   */
  async readNodes(): Promise<{ nodes: NodeView[] }> {
    return { nodes: (await this.read()).nodes };
  }

  /**
   * Returns the result of {@link readNodes}, and the leader with its term. `leader` is undefined if the election service does not reply.
   * @throws Fault if the membership service does not reply.
   */
  async read(): Promise<ClusterView> {
    if (this.#cached === undefined) return this.#readNow();
    if (this.clock.monotonic() < this.#cached.until) return this.#cached.view;
    return (this.#reading ??= this.#readNow().finally(() => (this.#reading = undefined)));
  }

  async #readNow(): Promise<ClusterView> {
    const asked = this.readLeader().catch(() => undefined);
    const [members, leader, loads] = await Promise.all([this.readMembers(), asked, this.readLoads()]);
    const ours = members.filter((member) => member.version !== undefined && !hasLeftForGood(member));
    const self = members.find(({ node }) => node === this.node);
    const nodes = ours.map((member) =>
      toNodeView(withReachableRest(member, self), loads.get(member.node), leader?.leader),
    );
    const view = { nodes: nodes.sort((one, other) => (one.name < other.name ? -1 : 1)), leader };
    const until = this.clock.monotonic() + cachedMsPerNode * nodes.length;
    this.#cached = nodes.length > limits.listedNodesMax ? { until, view } : undefined;
    return view;
  }

  /**
   * Returns the leader and its term.
   * @throws Fault if the election service of this node does not reply.
   */
  async readLeader(): Promise<LeaderView> {
    return (await this.bus.request(getLeader, {}, { node: this.node, timeoutMs: askMs })).body;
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

  /** Returns the metrics of the other services of this node. They are empty if its telemetry service does not reply. */
  async readMetrics(): Promise<string> {
    return this.bus.request(nodeMetrics, {}, { node: this.node, timeoutMs: askMs }).then(
      ({ body }) => body.text,
      () => '',
    );
  }

  /** Returns the reasons why this node cannot run jobs. Returns an empty list if the node is ready. */
  async checkReadiness(): Promise<string[]> {
    if (!this.bus.connected) return ['bus: not connected'];
    const reasons = await Promise.all([this.checkStore(), this.checkLeader(), this.checkExecutor()]);
    return reasons.filter((reason) => reason !== undefined);
  }

  /** A node need not have an executor, so a missing reply is no reason. */
  private async checkExecutor(): Promise<string | undefined> {
    const asked = this.bus.request(executorHealth, {}, { node: this.node, timeoutMs: askMs });
    return asked.then(
      ({ body }) => (body.ready ? undefined : `executor: ${body.reasons.join('; ')}`),
      () => undefined,
    );
  }

  private async checkStore(): Promise<string | undefined> {
    const asked = this.bus.request(currentTerm, {}, { timeoutMs: askMs });
    return asked.then(
      () => undefined,
      (error: unknown) => `store: ${getErrorMessage(error)}`,
    );
  }

  private async checkLeader(): Promise<string | undefined> {
    return this.readLeader().then(
      ({ leader, noLeaderReason }) => (leader === undefined ? `leader: ${noLeaderReason ?? 'unknown'}` : undefined),
      (error: unknown) => `leader: ${getErrorMessage(error)}`,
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
    const by = this.node;
    const asked = this.bus.request(membershipStats, {}, { node: by, timeoutMs: askMs });
    const [members, gossip] = await Promise.all([
      this.readMembers(),
      asked.then(
        ({ body }) => body,
        () => undefined,
      ),
    ]);
    const { nodes, ...page } = selectNodes(
      members.map((member) => ({ ...member, name: member.node })),
      query,
    );
    return { reportedBy: by, members: nodes.map(({ name: _, ...member }) => member), gossip, ...page };
  }

  async readMembers(): Promise<readonly Member[]> {
    const pages = await requestPages(this.bus, listMembers, { node: this.node, timeoutMs: askMs });
    return pages.flatMap(({ members }) => members);
  }

  private async readLoads(): Promise<ReadonlyMap<NodeId, NodeStatus>> {
    return requestPages(this.bus, clusterStatus, { timeoutMs: askMs }).then(
      (pages) => new Map(pages.flatMap(({ nodes }) => nodes).map((status) => [status.node, status])),
      () => new Map(),
    );
  }
}

const hasLeftForGood = ({ state, labels }: Member): boolean => state === 'left' && temporaryLabel in labels;

const loopbackUrl = /^https?:\/\/(127\.|localhost[:/]|\[::1\])/;
/** The address `bus` names no machine, so such a member counts as a machine of its own. */
const getGossipHost = ({ address, node }: Member): string =>
  address === 'bus' ? `bus/${node}` : address.slice(0, address.lastIndexOf(':'));

/**
 * Removes the REST address of a member if it is a loopback address on another machine, because this node cannot connect to it. Members on
 * the same machine have the same gossip host.
 */
export function withReachableRest(member: Member, self: Member | undefined): Member {
  const isLocal = self === undefined || getGossipHost(member) === getGossipHost(self);
  return isLocal || !loopbackUrl.test(member.restUrl ?? '') ? member : { ...member, restUrl: undefined };
}

/** Combines a member with the latest heartbeat of its executor. After a node has failed or left, this heartbeat no longer shows its load. */
function toNodeView(member: Member, load: NodeStatus | undefined, leader: NodeId | undefined): NodeView {
  const current = isAvailable(member) ? load : undefined;
  const warning = load?.workerFault ?? load?.pendingOutput?.warning;
  return {
    name: member.node,
    state: member.state,
    ...(member.role && { role: member.role }),
    leader: member.node === leader,
    restUrl: member.restUrl,
    ...(load?.id === undefined ? {} : { id: load.id }),
    labels: load?.labels ?? member.labels,
    ...(load?.limits === undefined ? {} : { limits: load.limits }),
    ...(load?.cores === undefined ? {} : { cores: load.cores }),
    ...(load?.workerMemoryBytes === undefined ? {} : { workerMemoryBytes: load.workerMemoryBytes }),
    ...(load?.gpus === undefined ? {} : { gpus: load.gpus }),
    ...(load?.python === undefined ? {} : { python: load.python }),
    ...(load?.drained === undefined ? {} : { drained: load.drained }),
    ...(current?.requestsNodes === true && { requestsNodes: true }),
    slots: load?.slots ?? member.slots ?? 0,
    running: current?.running ?? 0,
    queued: current?.queued ?? 0,
    ...(current === undefined ? {} : { committing: current.committing }),
    ...(load?.sandbox === undefined ? {} : { sandbox: load.sandbox }),
    ...(load?.sandboxWarning === undefined ? {} : { sandboxWarning: load.sandboxWarning }),
    ...(load?.cgroupLimits === undefined ? {} : { cgroupLimits: load.cgroupLimits }),
    warning,
    version: member.version ?? '',
    ...toMachineView(current),
    startedAt: member.startedAt,
    ...(member.route && { route: member.route }),
    ...(member.rttMs === undefined ? {} : { rttMs: Math.round(member.rttMs * 10) / 10 }),
  };
}

/** Rounds the load, so that small changes do not cause an event for every open page. */
function toMachineView(load: NodeStatus | undefined): Partial<NodeView> {
  if (load === undefined) return {};
  const { machine, partsPerSecond, jobSlots } = load;
  return {
    partsPerSecond,
    jobSlots,
    ...(machine === undefined
      ? {}
      : {
          cpu: Math.round(machine.cpu * 100) / 100,
          memoryBytes: Math.round(machine.memoryBytes / memoryStepBytes) * memoryStepBytes,
          memoryAllBytes: machine.memoryAllBytes,
        }),
  };
}
