import { Inject, Injectable } from '@nestjs/common';
import {
  type DrainedNode,
  Fault,
  type JobOptions,
  type NodeView,
  type Placement,
  type ServiceLogLine,
  canGetNodes,
  checkFolders,
  defineRecentLog,
  drainNode,
  getDrained,
  explainNoneFits,
  isPermitted,
  listSkipped,
  toLabelledNode,
  checkPermittedLimits,
  isAvailable,
  knownNewOptions,
  listNewOptions,
} from '@das/contracts';
import { BUS, serviceNames } from '@das/platform';
import type { ServiceBus } from '@das/messaging';
import type { Caller } from '../shared/caller.js';
import { Cluster } from './cluster.js';
import { checkKnownOptions } from './known-options.js';
import { checkPermittedFolders } from './permitted-folders.js';

const drainMs = 5_000;
const logMs = 3_000;
const checkFoldersMs = 3_000;
/** Maximum number of nodes that an error message lists. */
const listedMax = 20;

/** Drains nodes, reads their logs, and checks whether a node fits the placement and the limits of a job. */
@Injectable()
export class Nodes {
  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly cluster: Cluster,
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
    const { drained } = await this.bus.request(getDrained, {}, { node: node.name, timeoutMs: drainMs }).then(
      ({ body }) => body,
      () => node,
    );
    if (drained !== true) return node.name;
    throw new Fault('NODE_DRAINED', `${node.name} is deregistered (drained), so it accepts no new work`, {
      hint: `choose another node, or call RegisterWorker, or run das node resume ${node.name}`,
    });
  }

  /**
   * Returns the live executors that may see the code of a job with this placement. Code whose placement is still `unknown` stays on control
   * nodes. @throws Fault if the membership service does not reply.
   */
  async listCodeReaders(placement: Placement | undefined | 'unknown'): Promise<NodeView['name'][]> {
    const isPlaced = ({ name, id, labels, role }: NodeView): boolean =>
      placement === 'unknown' ? role !== 'worker' : isPermitted(placement, toLabelledNode(name, id, labels));
    const isListed = ({ role }: NodeView): boolean => this.bus.role === undefined || role !== undefined;
    const hasExecutor = ({ state, slots, id }: NodeView): boolean =>
      state === 'alive' && (slots > 0 || id !== undefined);
    const { nodes } = await this.cluster.readNodes();
    return nodes.filter((node) => isListed(node) && isPlaced(node) && hasExecutor(node)).map(({ name }) => name);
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
  async checkPlacement(placement: Placement | undefined, once: boolean): Promise<string[]> {
    if (placement === undefined) return [];
    const { nodes } = await this.cluster.readNodes().catch(() => ({ nodes: [] }));
    if (nodes.length === 0 || canGetNodes(placement, nodes)) return [];
    const known = nodes.map(({ name, id, labels }) => toLabelledNode(name, id, labels));
    const states = nodes.map((node) => (node.drained === true && !once ? { ...node, state: 'drained' } : node));
    if (known.some((node) => isPermitted(placement, node)))
      return listSkipped(placement, states).map(({ message }) => message);
    throw new Fault('NODE_NONE_FITS', explainNoneFits(placement, known), {
      field: 'placement',
      expected: 'labels of a node, as `das nodes` lists them',
    });
  }

  /** @throws Fault NODE_NONE_FITS if all available nodes of the placement refuse the folders. */
  async checkFolders({ placement, read, write }: JobOptions): Promise<void> {
    if ((read ?? write) === undefined) return;
    const { nodes } = await this.cluster.readNodes().catch(() => ({ nodes: [] }));
    if (canGetNodes(placement, nodes)) return;
    const names = nodes
      .filter((node) => isAvailable(node) && node.slots > 0)
      .filter(({ name, id, labels }) => isPermitted(placement, toLabelledNode(name, id, labels)))
      .map(({ name }) => name);
    await checkPermittedFolders(names, async (node) => {
      const { body } = await this.bus.request(checkFolders, { read, write }, { node, timeoutMs: checkFoldersMs });
      return body.refusal;
    });
  }

  /** @throws Fault NODE_NONE_FITS if nodes of an older version prevent an option; a retryable Fault if the nodes are unknown. */
  async checkOptions(options: JobOptions): Promise<void> {
    // A submission has further fields, which are no options.
    const used = knownNewOptions.filter((name) => listNewOptions(options).includes(name));
    if (used.length > 0) checkKnownOptions(used, options.placement, (await this.cluster.readNodes()).nodes);
  }

  /** @throws Fault NODE_NONE_FITS if no node of the placement permits the limits and has the slots and GPUs. */
  async checkLimits({ placement, limits, cpus, gpus }: JobOptions): Promise<void> {
    if ((limits ?? cpus ?? gpus) === undefined) return;
    const { nodes } = await this.cluster.readNodes().catch(() => ({ nodes: [] }));
    checkPermittedLimits({ limits, cpus, gpus }, placement, nodes);
  }
}

function createUnknownNodeFault(word: string, nodes: readonly NodeView[]): Fault {
  const names = nodes.slice(0, listedMax).map(({ name }) => name);
  const more = nodes.length > listedMax ? ` and ${nodes.length - listedMax} others` : '';
  return new Fault('NODE_NOT_FOUND', `there is no node ${JSON.stringify(word.slice(0, 64))}`, {
    expected: `one of ${names.join(', ')}${more}`,
  });
}
