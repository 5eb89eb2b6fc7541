import type { Cluster } from '../cluster/cluster.js';
import type { SimNode } from '../cluster/sim-node.js';
import { canCrashWorkers, submitterNode } from '../workload.js';

/** A fault. Each fault ends after a limited time. `node` and `other` are random and may be the same. */
type Fault = (cluster: Cluster, node: SimNode, other: SimNode) => void;

const runLater = (cluster: Cluster, maxMs: number, run: () => void, minMs = 20): void =>
  void cluster.time.callAfter(minMs + cluster.rng() * maxMs, run);

/** Returns the node that leads, or `otherwise` if no node leads. A fault of the leader tests more than a fault of another node. */
function preferLeader(cluster: Cluster, otherwise: SimNode): SimNode {
  return cluster.nodes.find(({ splitter }) => splitter?.scheduler !== undefined) ?? otherwise;
}

function crash(cluster: Cluster, node: SimNode, downMaxMs: number): void {
  node.crash();
  runLater(cluster, downMaxMs, () => node.start());
}

function pause(cluster: Cluster, node: SimNode, maxMs: number): void {
  node.pause();
  runLater(cluster, maxMs, () => node.resume());
}

/**
 * Cuts the connection between two machines. Selects at random whether bus messages, gossip messages or all of them are lost. If `both` is
 * true, they are lost in both directions, otherwise only from `from` to `to`.
 */
function cut(cluster: Cluster, from: string, to: string, both: boolean): void {
  const draw = cluster.rng();
  const planes = draw < 0.4 ? [cluster.bus.links, cluster.gossip] : [draw < 0.7 ? cluster.bus.links : cluster.gossip];
  for (const links of planes) {
    if (both) links.cut(from, to);
    else links.cutOneWay(from, to);
  }
}

const faults: Readonly<Record<string, Fault>> = {
  crash: (cluster, node) => crash(cluster, node, 5_000),
  'leader crash': (cluster, node) => crash(cluster, preferLeader(cluster, node), 4_000),
  /** The node starts again before another node notices the crash. */
  'quick restart': (cluster, node) => crash(cluster, node, 80),
  stop: (cluster, node) => {
    node.stop(cluster.rng() * 3_000);
  },
  'executor restart': (_, node) => {
    if (!node.stopping) node.startExecutor();
  },
  'splitter restart': (cluster, node) => {
    const chosen = cluster.rng() < 0.5 ? preferLeader(cluster, node) : node;
    if (!chosen.stopping) chosen.startSplitter();
  },
  pause: (cluster, node) => pause(cluster, node, 6_000),
  'leader pause': (cluster, node) => pause(cluster, preferLeader(cluster, node), 6_000),
  slow: (cluster, { machine }) => {
    machine.slowMs = 20 + cluster.rng() * 700;
    runLater(cluster, 4_000, () => (machine.slowMs = 0));
  },
  cut: (cluster, node, other) => cut(cluster, node.name, other.name, true),
  'one-way cut': (cluster, node, other) => cut(cluster, node.name, other.name, false),
  isolation: (cluster, node) => {
    for (const { name } of cluster.nodes) cut(cluster, node.name, name, true);
    cut(cluster, node.name, 'store', cluster.rng() < 0.5);
  },
  'cut from the store': (cluster, node) => cluster.bus.links.cutOneWay(node.name, 'store'),
  'replies of the store cut': (cluster, node) => cluster.bus.links.cutOneWay('store', node.name),
  heal: (cluster) => {
    cluster.bus.links.heal();
    cluster.gossip.heal();
  },
  'store outage': (cluster) => {
    cluster.say(() => 'the store is unavailable');
    cluster.store.away = true;
    runLater(cluster, 4_000, () => (cluster.store.away = false));
  },
  'lost replies': (cluster) => {
    cluster.store.replyLoss = 0.5;
    runLater(cluster, 2_500, () => (cluster.store.replyLoss = 0));
  },
  'bus outage': (cluster) => {
    cluster.say(() => 'the bus is unavailable');
    cluster.bus.away = true;
    for (const node of cluster.nodes) node.noticeBus();
    runLater(cluster, 4_500, () => {
      cluster.bus.away = false;
      for (const node of cluster.nodes) node.noticeBus();
    });
  },
  'connection lost': (cluster, node) => {
    const chosen = cluster.rng() < 0.3 ? preferLeader(cluster, node) : node;
    chosen.connect(false);
    runLater(cluster, 4_500, () => chosen.connect(true));
  },
  'worker crash': (_, { executor }) => {
    for (const run of executor?.runs.values() ?? []) if (canCrashWorkers(run.plan)) return run.crash();
  },
  /** The whole machine pauses, as a laptop does. */
  'submitter pause': (cluster) => pause(cluster, cluster.getNode(submitterNode), 12_000),
  /** The client with the file service vanishes, and `das results` starts it again. */
  'submitter gone': (cluster) => {
    cluster.site.isServing = false;
    runLater(cluster, 8_000, () => (cluster.site.isServing = true));
  },
  'submitter power cut': (cluster) => {
    crash(cluster, cluster.getNode(submitterNode), 5_000);
    cluster.site.cutPower();
  },
  'false report of a lost node': (cluster, node, other) =>
    node.splitter?.handle({ kind: 'nodeLost', node: other.name, reason: 'false report', isUnconfirmed: false }),
};
const kinds = Object.keys(faults);

/** Injects random faults until `untilMs`. Returns a map with the number of faults of each kind. The map is updated with each fault. */
export function injectFaults(cluster: Cluster, everyMs: number, untilMs: number): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  const injectFault = (): void => {
    if (cluster.time.now > untilMs) return;
    const kind = pick(cluster, kinds);
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
    const node = pick(cluster, cluster.nodes);
    const other = pick(cluster, cluster.nodes);
    cluster.say(() => `fault: ${kind} (${node.name}, ${other.name})`);
    faults[kind]?.(cluster, node, other);
    runLater(cluster, everyMs * 2, injectFault, 30);
  };
  runLater(cluster, 3_000, injectFault);
  return counts;
}

function pick<T>(cluster: Cluster, list: readonly T[]): T {
  return list[Math.floor(cluster.rng() * list.length)] as T;
}

/** Stops all faults. All nodes run and are connected again. */
export function stopFaults(cluster: Cluster): void {
  cluster.say(() => '── quiet phase');
  for (const links of [cluster.bus.links, cluster.gossip]) {
    links.heal();
    links.loss = 0;
  }
  const wasBusDown = cluster.bus.away;
  cluster.store.away = cluster.bus.away = false;
  cluster.store.replyLoss = 0;
  cluster.site.isServing = true;
  for (const node of cluster.nodes) {
    node.machine.slowMs = 0;
    node.resume();
    node.start();
    if (wasBusDown) node.noticeBus();
    node.connect(true);
  }
}
