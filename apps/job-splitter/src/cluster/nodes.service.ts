import { Inject, Injectable } from '@nestjs/common';
import {
  type DrainedNode,
  Fault,
  type JobOptions,
  type NodeChoice,
  type NodeView,
  type ServiceLogLine,
  canGetNodes,
  checkFolders,
  defineRecentLog,
  drainNode,
  getDrained,
  explainNoneFits,
  type Placement,
  isPermitted,
  awaitsHosts,
  formatList,
  getHostSlots,
  isWithheld,
  mayRunOn,
  listSkipped,
  toLabelledNode,
  checkPermittedLimits,
  isAvailable,
  knownNewOptions,
  layerOption,
  listNewOptions,
} from '@das/contracts';
import { succeeds } from '@das/kernel';
import { BUS, serviceNames } from '@das/platform';
import type { ServiceBus } from '@das/messaging';
import type { Caller } from '../shared/caller.js';
import { ClusterService } from './cluster.service.js';
import { checkKnownOptions, checkPermittedFolders } from './node-checks.js';

const drainMs = 5_000;
const logMs = 3_000;
const checkFoldersMs = 3_000;
/** Maximum number of nodes that an error message lists. */
const listedMax = 20;

/** Drains nodes, reads their logs, and checks whether a node fits the placement and the limits of a job. */
@Injectable()
export class NodesService {
  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly cluster: ClusterService,
  ) {}

  /**
   * Drains a node, so that it gets no new work, or resumes it. It is safe to repeat the request.
   * @throws Fault NODE_NOT_FOUND; SERVICE_UNAVAILABLE or a similar fault if the node does not reply.
   */
  async setDrained(word: string, drained: boolean, caller: Caller): Promise<DrainedNode> {
    const node = await this.find(word);
    await this.bus.request(drainNode, { drained }, { node: node.name, timeoutMs: drainMs });
    const { name, id, labels } = node;
    caller.audit({ action: drained ? 'node.drain' : 'node.resume', object: name });
    return { name, id, labels, drained };
  }

  /**
   * Returns the name of a node that is not drained. Asks the node itself, because its last heartbeat can be older than the drain.
   * @throws Fault NODE_NOT_FOUND; NODE_DRAINED.
   */
  async findUndrained(word: string): Promise<string> {
    const node = await this.find(word);
    const reply = await this.bus
      .request(getDrained, {}, { node: node.name, timeoutMs: drainMs })
      .catch(() => undefined);
    if ((reply?.body ?? node).drained !== true) return node.name;
    throw new Fault('NODE_DRAINED', `${node.name} is deregistered (drained), so it accepts no new work`, {
      hint: `choose another node, or call RegisterWorker, or run das node resume ${node.name}`,
    });
  }

  /**
   * Returns the live executors that may see the code of a job with this choice of nodes. Code whose choice is still `unknown` stays on control
   * nodes. @throws Fault if the membership service does not reply.
   */
  async listCodeReaders(choice: NodeChoice | 'unknown'): Promise<NodeView['name'][]> {
    const isPlaced = (node: NodeView): boolean =>
      choice === 'unknown' ? node.role !== 'worker' : mayRunOn(choice, node);
    const hasExecutor = ({ state, slots, id }: NodeView): boolean =>
      state === 'alive' && (slots > 0 || id !== undefined);
    const { nodes } = await this.cluster.readNodes();
    return nodes.filter((node) => isListed(node) && isPlaced(node) && hasExecutor(node)).map(({ name }) => name);
  }

  /** Returns the names of the reserved nodes that a job does not name, and whether one of its hosts is still missing. Never throws. */
  async readReservations(choice: NodeChoice): Promise<{ withheld: Set<string>; awaitsHosts: boolean }> {
    const { nodes } = await this.cluster.readNodes().catch(() => ({ nodes: [] }));
    const withheld = nodes.filter((node) => isWithheld(choice, node)).map(({ name }) => name);
    return { withheld: new Set(withheld), awaitsHosts: awaitsHosts(choice, nodes) };
  }

  /** Returns whether a node on another machine than this one can get the job. Returns false if the nodes are unknown. */
  async mayRunElsewhere(choice: NodeChoice): Promise<boolean> {
    const mayGetJob = (node: NodeView): boolean => isAvailable(node) && node.slots > 0 && mayRunOn(choice, node);
    return Promise.all([this.cluster.readRecentNodes(), this.cluster.readNeighbours()]).then(
      ([{ nodes }, neighbours]) => nodes.some((node) => !neighbours.has(node.name) && mayGetJob(node)),
      () => false,
    );
  }

  /** @throws Fault NODE_NOT_FOUND. */
  private async find(word: string): Promise<NodeView> {
    const { nodes } = await this.cluster.readNodes();
    // IDs come first, because a machine can choose the ID of another node as its name.
    const node = nodes.find(({ id }) => id === word) ?? nodes.find(({ name }) => name === word);
    if (node === undefined) throw createUnknownNodeFault(word, nodes);
    return node;
  }

  /**
   * Returns the newest log lines of the services that reply, oldest first. A node need not run all services.
   * @throws Fault NODE_NOT_FOUND; SERVICE_UNAVAILABLE if no service of the node replies.
   */
  async readLog(word: string): Promise<ServiceLogLine[]> {
    const { name: node } = await this.find(word);
    const replies = await Promise.allSettled(
      serviceNames.map((service) => this.bus.request(defineRecentLog(service), {}, { node, timeoutMs: logMs })),
    );
    const logs = replies.flatMap((reply) => (reply.status === 'fulfilled' ? [reply.value.body.lines] : []));
    if (logs.length > 0) return logs.flat().sort((a, b) => a.at - b.at);
    throw new Fault('SERVICE_UNAVAILABLE', `${node} does not respond`, {
      hint: `read log/${node}.log in the home on its machine`,
    });
  }

  /**
   * Checks that at least one known node fits the placement. The node need not be available now, because the job can wait for it.
   * Returns notes about the parts of the placement that get no work now. A command that runs `once` also runs on a drained node.
   * @throws Fault NODE_NONE_FITS with the reason.
   */
  async checkPlacement(choice: NodeChoice, once: boolean): Promise<string[]> {
    if ((choice.placement ?? choice.hosts) === undefined) return [];
    const { nodes } = await this.cluster.readNodes().catch(() => ({ nodes: [] }));
    if (nodes.length === 0 || canGetNodes(choice, nodes)) return [];
    if (!nodes.some((node) => mayRunOn(choice, node))) throw createNoneFitsFault(choice, nodes);
    const states = nodes
      .filter((node) => !isWithheld(choice, node))
      .map((node) => (node.drained === true && !once ? { ...node, state: 'drained' } : node));
    return choice.placement === undefined ? [] : listSkipped(choice.placement, states).map(({ message }) => message);
  }

  /** @throws Fault NODE_NONE_FITS if all available nodes of the placement refuse the folders. */
  async checkFolders(options: JobOptions): Promise<void> {
    const { read, write } = options;
    if ((read ?? write) === undefined) return;
    const { nodes } = await this.cluster.readNodes().catch(() => ({ nodes: [] }));
    if (canGetNodes(options, nodes)) return;
    const names = nodes
      .filter((node) => isAvailable(node) && node.slots > 0)
      .filter((node) => isListed(node) && mayRunOn(options, node))
      .map(({ name }) => name);
    await checkPermittedFolders(names, async (node) => {
      const { body } = await this.bus.request(checkFolders, { read, write }, { node, timeoutMs: checkFoldersMs });
      return body.refusal;
    });
  }

  /**
   * Checks that the nodes permit the limits of a job and know its options. Jobs that share workers are many and small, and a list of nodes
   * would be a large part of their cost. So a recent list can accept them, but only a new one refuses them. The same holds for the
   * surroundings, which most clients send with each job.
   * @throws Fault NODE_NONE_FITS with the reason; a retryable Fault if the nodes are unknown.
   */
  async checkNeeds(options: JobOptions): Promise<void> {
    const check = async (given: JobOptions, read: ReadNodes): Promise<void> => {
      await checkLimits(given, read);
      await checkOptions(given, read);
    };
    const { readRecentNodes } = this.cluster;
    const { surroundings, ...others } = options;
    if (options.shareWorkers === true && (await succeeds(check(options, readRecentNodes)))) return;
    const isKnown = surroundings !== undefined && (await succeeds(checkOptions(options, readRecentNodes)));
    await check(isKnown ? others : options, () => this.cluster.readNodes());
  }

  /** Checks that the nodes can read a bundle with a layer. @throws like {@link checkNeeds}. */
  async checkLayer(options: JobOptions): Promise<void> {
    const check = async (read: ReadNodes) => checkKnownOptions([layerOption], options, (await read()).nodes);
    await check(this.cluster.readRecentNodes).catch(() => check(() => this.cluster.readNodes()));
  }
}

type ReadNodes = () => Promise<{ readonly nodes: readonly NodeView[] }>;

/** @throws Fault NODE_NONE_FITS if nodes of an older version prevent an option; a retryable Fault if the nodes are unknown. */
async function checkOptions(options: JobOptions, read: ReadNodes): Promise<void> {
  // A submission has further fields, which are no options.
  const used = knownNewOptions.filter((name) => listNewOptions(options).includes(name));
  if (used.length > 0) checkKnownOptions(used, options, (await read()).nodes);
}

/** @throws Fault NODE_NONE_FITS if no node of the placement permits the limits and has the slots and GPUs. */
async function checkLimits(options: JobOptions, read: ReadNodes): Promise<void> {
  if ((options.limits ?? options.cpus ?? options.gpus) === undefined) return;
  const { nodes } = await read().catch(() => ({ nodes: [] }));
  checkPermittedLimits(options, nodes);
}

function createUnknownNodeFault(word: string, nodes: readonly NodeView[]): Fault {
  const names = nodes.slice(0, listedMax).map(({ name }) => name);
  const more = nodes.length > listedMax ? ` and ${nodes.length - listedMax} others` : '';
  return new Fault('NODE_NOT_FOUND', `there is no node ${JSON.stringify(word.slice(0, 64))}`, {
    expected: `one of ${names.join(', ')}${more}`,
  });
}

const isListed = ({ isUnlisted }: NodeView): boolean => isUnlisted !== true;

function createNoneFitsFault({ placement, hosts }: NodeChoice, nodes: readonly NodeView[]): Fault {
  const fitting = nodes.filter((node) => mayRunOn({ placement }, { ...node, isReserved: false }));
  if (fitting.length === 0) return createUnmetFault(placement ?? {}, nodes);
  const reasons = fitting.map(({ name }) =>
    getHostSlots({ hosts }, name) === 0 ? `it has 0 slots on ${name}` : `${name} is reserved for jobs that name it`,
  );
  return new Fault('NODE_NONE_FITS', `no node may run this job: ${formatList(reasons)}`, {
    hint: 'name a node with -S or --node, and give it at least one slot',
  });
}

/** An unknown name or ID has its own field, so that a client can name the option that has set it. */
function createUnmetFault(placement: Placement, nodes: readonly NodeView[]): Fault {
  const known = nodes.map(({ name, id, labels }) => toLabelledNode(name, id, labels));
  const select = (label: string): Placement => ({ [label]: placement[label]! });
  const unknown = ['name', 'id'].find(
    (label) => placement[label] && !known.some((node) => isPermitted(select(label), node)),
  );
  return new Fault('NODE_NONE_FITS', explainNoneFits(unknown ? select(unknown) : placement, known), {
    field: unknown ? `placement.${unknown}` : 'placement',
    expected: `${unknown ? 'names or IDs of nodes' : 'labels of a node'}, as \`das nodes\` lists them`,
  });
}
