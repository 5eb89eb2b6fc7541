import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '@das/platform/basics';
import type { Cluster, NodeHandle, Server } from '@das/supervisor';
import type { ClusterObserver, ObservedLeader } from './cluster-observer.js';
import type { Action, Helper, Place, ServerName, Target } from './faults.js';
import type { PerformedFault } from './recovery-times.js';
import type { PlannedFault, PlannedHit } from './fault-plan.js';
import { listDescendants, freeze, listHelpers, signal } from './processes.js';
import { clock, waitFor } from './waiting.js';

/** Maximum time until another node leads after a fault (ms). It is four times the largest value in `bounds.newLeaderMs`. */
const leaderWithinMs = 36_000;
const leaderPollMs = 40;
/** Before each fault, the injector asks the nodes who the leader is. It waits at most this long for an answer (ms). */
const knownWithinMs = 10_000;
/** Maximum time until a node has restarted a service that runs in its own process (ms). Otherwise the run fails. */
const serviceWithinMs = 60_000;
const servicePollMs = 50;

/** The effect of one fault. */
interface Hit {
  readonly hit: string;
  /** Nodes whose executor is unavailable during the fault. */
  readonly nodes: readonly string[];
  readonly server: boolean;
  /** True if the fault affects the leader, so that another node should become the leader. */
  readonly leads: boolean;
  /** Ends the fault after its duration. Resolves when the affected process runs again. @throws Error if it does not run again. */
  readonly heal: () => Promise<void>;
}

/**
 * Performs planned faults on a cluster. The cluster must be started with `revive: false`, so that the cluster does not restart the killed
 * processes itself.
 */
export class Injector {
  constructor(
    private readonly cluster: Cluster,
    private readonly observer: ClusterObserver,
    private readonly contact: string,
    /** Returns whether the run has ended. The injector then no longer restarts killed processes. */
    private readonly isOver: () => boolean,
  ) {}

  /** Performs a fault and resolves when it has ended. @throws Error if an affected process does not run again. */
  async perform(planned: PlannedFault): Promise<PerformedFault> {
    const before = (await waitFor(() => this.observer.findLeader(), knownWithinMs, leaderPollMs)) ?? { term: 0 };
    const at = Date.now();
    const hits = await Promise.all(planned.hits.map((hit) => this.#hit(hit, planned.pick, before)));
    const leads = hits.some((hit) => hit.leads);
    const [newLeaderMs] = await Promise.all([
      leads ? this.#waitForNewLeader(before, at) : undefined,
      ...hits.map((hit) => hit.heal()),
    ]);
    return {
      name: planned.hits.length === 1 ? planned.hits[0]!.kind.name : 'two at once',
      hit: hits.map(({ hit }) => hit).join(' and '),
      at,
      healedAt: Date.now(),
      nodes: [...new Set(hits.flatMap(({ nodes }) => nodes))],
      server: hits.some(({ server }) => server),
      newLeaderMs,
    };
  }

  /** Starts a fault. Resolves when the signals were sent, and does not wait for the end of the fault. */
  async #hit({ kind, downMs }: PlannedHit, pick: number, before: ObservedLeader): Promise<Hit> {
    const { action, target } = kind;
    if (target.on === 'server') return this.#hitServer(action, target.server, downMs);
    const node = this.#chooseNode(target.place, before, pick);
    const leads = node === before.leader;
    if (target.on === 'node') return { ...this.#hitNode(action, node, downMs, pick), leads };
    if (target.on === 'helper') return this.#hitHelper(action, node, target.helper, downMs, pick);
    // `leads` stays false here, so the run does not wait for a new leader. A node can remain the leader when one of its services fails.
    return this.#hitService(action, node, target, downMs);
  }

  /**
   * Returns a running node with the given role. If no running node has this role, for example because there is no leader, returns any
   * running node.
   */
  #chooseNode(place: Place, { leader }: ObservedLeader, pick: number): string {
    const running = this.cluster.nodes.filter(({ state }) => state === 'ready').map(({ name }) => String(name));
    const matching = running.filter((name) =>
      place === 'other'
        ? name !== leader && name !== this.contact
        : name === (place === 'leader' ? leader : this.contact),
    );
    const among = matching.length > 0 ? matching : running;
    const found = among[Math.floor(pick * among.length)];
    if (found === undefined) throw new Error('no node is running');
    return found;
  }

  #hitNode(action: Action, name: string, downMs: number, pick: number): Omit<Hit, 'leads'> {
    const node = this.cluster.getNode(name);
    // In half of the cases, all processes of the node are killed, as if the machine had failed. In the other half, only the main process is
    // killed, and its child processes must notice this and exit.
    const isWholeMachine = action === 'kill' && pick < 0.5;
    if (isWholeMachine) signal(-node.pid, 'SIGKILL');
    const hit = isWholeMachine ? `${name} with its processes` : name;
    return { hit, nodes: [name], server: false, heal: this.#disturb(node, action, downMs) };
  }

  #hitServer(action: Action, name: ServerName, downMs: number): Hit {
    const server = this.cluster[name];
    if (server?.pid === undefined) throw new Error(`${name} is not running`);
    return { hit: name, nodes: [], server: true, leads: false, heal: this.#disturb(server, action, downMs) };
  }

  /** Kills, pauses or restarts a node or a server. The returned function resolves when it runs again. */
  #disturb(target: NodeHandle | Server, action: Action, downMs: number): () => Promise<void> {
    if (action === 'pause') return freezeFor(target.pid ?? 0, downMs);
    if (action === 'restart') return () => target.restart();
    const killed = target.kill('SIGKILL');
    return async () => {
      await Promise.all([killed, sleep(clock, downMs)]);
      if (!this.isOver()) await target.restart();
    };
  }

  #hitHelper(action: Action, node: string, helper: Helper, downMs: number, pick: number): Hit {
    const found = listHelpers(this.cluster.getNode(node).pid, helper);
    const process = found[Math.floor(pick * found.length)];
    const common = { nodes: [], server: false, leads: false };
    if (process === undefined) return { ...common, hit: `no ${helper} of ${node}`, heal: async () => undefined };
    const hit = `${helper} ${process.pid} of ${node}`;
    if (action === 'pause') return { ...common, hit, heal: freezeFor(process.pid, downMs) };
    signal(process.pid, 'SIGKILL');
    return { ...common, hit, heal: async () => undefined };
  }

  /** Kills, pauses or restarts a service that runs in its own process. The node starts the service again after it has exited. */
  async #hitService(
    action: Action,
    node: string,
    { service }: Target & { on: 'service' },
    downMs: number,
  ): Promise<Hit> {
    const pid = await this.#readPid(node, service);
    const nodes = service === 'executor' ? [node] : [];
    const common = { hit: `${service} of ${node}`, nodes, server: false, leads: false };
    if (action === 'pause') return { ...common, heal: freezeFor(pid, downMs) };
    signal(pid, action === 'kill' ? 'SIGKILL' : 'SIGTERM');
    const isRestarted = async (): Promise<true | undefined> => {
      const now = await this.#readPid(node, service);
      return now !== pid && listDescendants(now).length > 0 ? true : undefined;
    };
    const heal = async (): Promise<void> => {
      if (await waitFor(isRestarted, serviceWithinMs, servicePollMs)) return;
      throw new Error(`${service} of ${node} was not restarted within ${serviceWithinMs / 1000} s`);
    };
    return { ...common, heal };
  }

  async #readPid(node: string, service: string): Promise<number> {
    return Number(await readFile(join(this.cluster.home, 'pids', `${node}-${service}.pid`), 'utf8'));
  }

  /**
   * Returns the time from the fault until a node other than the previous leader reports a leader in a higher term (ms).
   * @throws Error if no node reports such a leader in time.
   */
  async #waitForNewLeader(before: ObservedLeader, at: number): Promise<number> {
    let isFound = false;
    // Ask all nodes concurrently, so that a suspended node does not delay the result.
    const hasNewLeader = async (node: string): Promise<true | undefined> => {
      if (isFound) return true;
      const { leader, term } = await this.observer.readLeader(node);
      return leader !== undefined && term > before.term ? true : undefined;
    };
    const others = this.cluster.nodes.map(({ name }) => name).filter((name) => name !== before.leader);
    const answers = others.map(async (node) => {
      if (!(await waitFor(() => hasNewLeader(node), leaderWithinMs, leaderPollMs)))
        throw new Error(`${node} reports no new leader`);
      isFound = true;
    });
    const found = await Promise.any(answers).then(
      () => Date.now() - at,
      () => undefined,
    );
    if (found !== undefined) return found;
    throw new Error(
      `no node became the leader within ${leaderWithinMs / 1000} s after the fault (previous leader: ${before.leader ?? 'none'})`,
    );
  }
}

function freezeFor(pid: number, afterMs: number): () => Promise<void> {
  const release = freeze(pid);
  const ended = sleep(clock, afterMs).then(release);
  return () => ended;
}
