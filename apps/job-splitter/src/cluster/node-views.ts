import {
  formatList,
  hasRole,
  isAvailable,
  limitOffer,
  listExcess,
  listNodeRows,
  temporaryLabel,
  type Member,
  type NodeRow,
  type NodeStatus,
  type NodeView,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type ServiceBus, requestPages } from '@das/messaging';

/** The list of the nodes of a secured cluster, by name. */
export type NodeRows = ReadonlyMap<NodeId, NodeRow>;

/** Time for each page (ms). It is short, because callers continue with their previous list. */
const timeoutMs = 2_000;

/** Reads the list from the store. @throws Fault if no store replies. */
export async function readNodeRows(bus: Pick<ServiceBus, 'request'>): Promise<NodeRows> {
  const pages = await requestPages(bus, listNodeRows, { timeoutMs });
  return new Map(pages.flatMap(({ nodes }) => nodes).map((row) => [row.name, row]));
}

const memoryStepBytes = 100_000_000;
/** A heartbeat outweighs gossip for this time (ms). By default, the leader gives work to the node for just as long. */
const heartbeatTrustMs = 3_000;

type KnownNode = Omit<Member, 'incarnation' | 'sinceMs'>;

/** What this node has heard about the others. */
export interface Observations {
  readonly self: NodeId;
  readonly members: readonly Member[];
  readonly loads: ReadonlyMap<NodeId, NodeStatus>;
  readonly leader: NodeId | undefined;
}

/** Returns a view of each row of the list. Gossip adds only whether the node seems alive, and details for the display. */
export function viewRows(rows: NodeRows, seen: Observations): NodeView[] {
  const members = new Map(seen.members.map((member) => [member.node, member]));
  // A loopback cluster can start with fewer nodes than before. The others are not missing.
  const isFormer = ({ name, role, report }: NodeRow): boolean =>
    role === 'authority' && !members.has(name) && plainLoopbackUrl.test(report?.restUrl ?? '');
  const nodes = [...rows.values()].flatMap((row) => (isFormer(row) ? [] : toKnownNode(row, members.get(row.name))));
  return viewNodes(nodes, seen).map((view) => applyRow(view, rows.get(view.name)!));
}

/** Returns a view of each member. A cluster without an authority has no list, because its nodes share one token and nobody can join. */
export function viewMembers(seen: Observations): NodeView[] {
  const hasLeftForGood = ({ state, labels }: Member): boolean => state === 'left' && temporaryLabel in labels;
  const ours = seen.members.filter((member) => member.version !== undefined && !hasLeftForGood(member));
  return viewNodes(ours, seen);
}

function viewNodes(nodes: readonly KnownNode[], { self, loads, leader }: Observations): NodeView[] {
  const own = nodes.find(({ node }) => node === self);
  return nodes.map((node) => {
    const load = loads.get(node.node);
    const state = !isAvailable(node) && isWorking(load) ? 'alive' : node.state;
    return toNodeView({ ...withReachableRest(node, own), state }, load, leader);
  });
}

/** Returns whether a heartbeat shows an executor that runs now. */
export const isWorking = (load: NodeStatus | undefined): boolean =>
  load !== undefined && load.agoMs <= heartbeatTrustMs && (!load.draining || load.running > 0);

/** Returns the state and the services of a node: from gossip, or for a node without a membership service from the reports of its services. */
function deriveNodeState(
  { report, instances = [] }: NodeRow,
  member: Member | undefined,
): Pick<Member, 'state' | 'services'> {
  // The last gossip message of a node can be lost. Its report then still shows that it has not failed.
  const absence = report?.hasLeft ? 'left' : 'dead';
  if (member) return { state: member.state === 'dead' ? absence : member.state, services: member.services };
  for (const state of ['alive', 'dead', 'left'] as const) {
    const services = instances.filter((instance) => instance.state === state).map(({ service }) => service);
    if (services.length > 0) return { state, services };
  }
  return { state: absence, services: [] };
}

function toKnownNode(row: NodeRow, member: Member | undefined): KnownNode {
  const { name, role, permit, report } = row;
  return {
    ...member,
    node: name,
    role,
    ...deriveNodeState(row, member),
    address: report?.address ?? 'bus',
    version: report?.version,
    // Clients send their tokens to this address.
    restUrl: hasRole(role, 'control') ? report?.restUrl : undefined,
    slots: report?.slots,
    labels: report?.labels ?? permit?.labels ?? {},
  };
}

function applyRow(view: NodeView, row: NodeRow): NodeView {
  const excess = listExcess(view, row);
  const warning = `the node has not joined with ${formatList(excess)}; to use them, join again with a new invitation`;
  return {
    id: row.id,
    ...limitOffer(view, row),
    invitation: row.invitation,
    ...(row.permit?.isReserved === true && { isReserved: true, requestsNodes: undefined }),
    ...(!isAvailable(view) && { seenAt: row.seenAt }),
    ...(excess.length > 0 && { warning: view.warning ?? warning }),
  };
}

const plainLoopbackUrl = /^http:\/\/(127\.|localhost[:/]|\[::1\])/;
const loopbackUrl = /^https?:\/\/(127\.|localhost[:/]|\[::1\])/;
/** The address `bus` names no machine, so such a member counts as a machine of its own. */
const getGossipHost = ({ address, node }: KnownNode): string =>
  address === 'bus' ? `bus/${node}` : address.slice(0, address.lastIndexOf(':'));

/** Returns the names of the members on the machine of `self`, which have its gossip host. */
export function listNeighbours(members: readonly KnownNode[], self: NodeId): Set<NodeId> {
  const hosts = new Map(members.map((member) => [member.node, getGossipHost(member)]));
  return new Set([self, ...[...hosts.keys()].filter((node) => hosts.get(node) === hosts.get(self))]);
}

/**
 * Removes the REST address of a member if it is a loopback address on another machine, because this node cannot connect to it. Members on
 * the same machine have the same gossip host.
 */
export function withReachableRest(member: KnownNode, self: KnownNode | undefined): KnownNode {
  const isLocal = self === undefined || getGossipHost(member) === getGossipHost(self);
  return isLocal || !loopbackUrl.test(member.restUrl ?? '') ? member : { ...member, restUrl: undefined };
}

/** Combines a member with the latest heartbeat of its executor. After a node has failed or left, this heartbeat no longer shows its load. */
function toNodeView(member: KnownNode, load: NodeStatus | undefined, leader: NodeId | undefined): NodeView {
  const current = isAvailable(member) ? load : undefined;
  const warning = load?.workerFault ?? load?.pendingOutput?.warning;
  return {
    name: member.node,
    state: member.state,
    ...(member.role && { role: member.role }),
    leader: member.node === leader,
    services: member.services,
    restUrl: member.restUrl,
    ...(load?.id === undefined ? {} : { id: load.id }),
    labels: load?.labels ?? member.labels,
    ...(load?.limits === undefined ? {} : { limits: load.limits }),
    ...(load?.cores === undefined ? {} : { cores: load.cores }),
    ...(load?.workerMemoryBytes === undefined ? {} : { workerMemoryBytes: load.workerMemoryBytes }),
    ...(load?.gpus === undefined ? {} : { gpus: load.gpus }),
    ...(load?.python === undefined ? {} : { python: load.python }),
    ...(load?.newOptions === undefined ? {} : { newOptions: load.newOptions }),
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
