import { Inject, Injectable } from '@nestjs/common';
import {
  type DrainedNode,
  Fault,
  type NodeChoice,
  type NodeView,
  type ServiceLogLine,
  defineRecentLog,
  drainNode,
  getDrained,
  mayRunOn,
} from '@das/contracts';
import { BUS, serviceNames } from '@das/platform';
import type { ServiceBus } from '@das/messaging';
import type { Caller } from '../shared/caller.js';
import { ClusterService } from './cluster.service.js';

const drainMs = 5_000;
const logMs = 3_000;
/** Maximum number of nodes that an error message lists. */
const listedMax = 20;

/** Finds single nodes, drains them, and reads their logs. */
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
    return nodes
      .filter((node) => node.isUnlisted !== true && isPlaced(node) && hasExecutor(node))
      .map(({ name }) => name);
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
}

function createUnknownNodeFault(word: string, nodes: readonly NodeView[]): Fault {
  const names = nodes.slice(0, listedMax).map(({ name }) => name);
  const more = nodes.length > listedMax ? ` and ${nodes.length - listedMax} others` : '';
  return new Fault('NODE_NOT_FOUND', `there is no node ${JSON.stringify(word.slice(0, 64))}`, {
    expected: `one of ${names.join(', ')}${more}`,
  });
}
