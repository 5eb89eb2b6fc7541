import { effectsSilenceMs } from '@das/contracts';
import { Cluster } from '../cluster/cluster.js';
import type { Mutation } from '../cluster/mutation.js';
import { type SimulationOptions, parseSimulationOptions } from '../cluster/options.js';
import type { SimNode } from '../cluster/sim-node.js';
import { settle } from '../runs/simulate.js';
import { createCommand, submitterNode } from '../workload.js';
import { type DirectedScenario, expectThat } from './directed.js';

/* Fixed sequences with a command whose items must not repeat. `settle` checks the effects, the results and the idle slots. */

/** Time at which every node runs items (ms). */
const busyAtMs = 14_300;

function startCommand(
  given: Partial<SimulationOptions>,
  items: number,
  msPerItem: number,
  itemsPerPart?: number,
): Cluster {
  const cluster = new Cluster(parseSimulationOptions(1, { loss: 0, ...given }));
  for (const node of cluster.nodes) node.start();
  const { spec, ...plan } = createCommand('j1', submitterNode, 4_000, items, msPerItem);
  cluster.users.submit({ ...plan, spec: { ...spec, options: { ...spec.options, itemsPerPart } } });
  cluster.runUntil(busyAtMs);
  return cluster;
}

const wait = (cluster: Cluster, ms: number): void => cluster.runUntil(cluster.time.now + ms);

function pause(cluster: Cluster, node: SimNode, ms: number): void {
  node.pause();
  wait(cluster, ms);
  node.resume();
}

/** A node that shares the files loses its parts during a pause, and then continues them. Parts of a fixed size have no time slice that ends them. */
export const localNodePauses: DirectedScenario = (mutation) => {
  const cluster = startCommand({ nodes: 3, kind: 'local', mutation }, 900, 100, 40);
  const node = cluster.getNode('n2');
  // Otherwise, the request to stop would wait for the node.
  node.connect(false);
  pause(cluster, node, effectsSilenceMs + 10_000);
  wait(cluster, 1_000);
  node.connect(true);
  settle(cluster);
};

/** Items run on the submitter's machine, and only remote nodes are left to take them. */
export const submitterPauses: DirectedScenario = (mutation) => {
  const cluster = startCommand({ nodes: 3, kind: 'remote', mutation }, 3, effectsSilenceMs + 30_000);
  pause(cluster, cluster.getNode(submitterNode), effectsSilenceMs + 10_000);
  settle(cluster);
};

export const submitterLosesPower: DirectedScenario = (mutation) => {
  const cluster = startCommand({ nodes: 3, kind: 'unable', mutation }, 300, 100);
  const node = cluster.getNode(submitterNode);
  node.crash();
  cluster.site.cutPower();
  wait(cluster, 2_000);
  node.start();
  settle(cluster);
};

/** The parts of all remote nodes end, and the leader dies before it assigns them again. Its successor must not keep them local. */
export const leaderDiesAfterRemoteParts: DirectedScenario = (mutation) => {
  const cluster = startCommand({ nodes: 7, kind: 'remote', mutation }, 28, 12_000);
  const remoteNodes = cluster.nodes.filter(({ name }) => name !== submitterNode);
  for (const node of remoteNodes) node.crash();
  wait(cluster, 12_000);
  cluster.getNode(submitterNode).startSplitter();
  wait(cluster, 5_000);
  for (const node of remoteNodes) node.start();
  settle(cluster);
};

/** The changes of a part have reached the submitter, and its remote node dies before the commit. */
export const remoteNodeDiesBeforeCommit: DirectedScenario = (mutation) => {
  const cluster = startCommand({ nodes: 3, kind: 'remote', mutation }, 180, 1_000, 1);
  const remoteNode = cluster.getNode('n2');
  const { records } = cluster.site.openWorkspace(cluster.requirePlan('j1'));
  const hasReturned = (): boolean =>
    [...(remoteNode.executor?.runs.values() ?? [])].some((run) => records.has(run.assignment));
  // The commit of an earlier record can be on its way already.
  for (const isWanted of [false, true])
    for (let step = 0; step < 50_000 && hasReturned() !== isWanted; step += 1) wait(cluster, 0.1);
  expectThat(hasReturned(), 'the remote worker has returned no part');
  remoteNode.crash();
  wait(cluster, 10_000);
  remoteNode.start();
  settle(cluster);
};

/** Item 7 has large files, and a remote node gets it. The local node becomes idle before they have arrived. */
function startSlowRemotePart(mutation: Mutation): Cluster {
  const cluster = new Cluster(parseSimulationOptions(1, { loss: 0, nodes: 3, slots: 2, kind: 'remote', mutation }));
  for (const node of cluster.nodes) node.start();
  const { spec, ...plan } = createCommand('j1', submitterNode, 10_000, 10, 700);
  cluster.users.submit({ ...plan, spec: { ...spec, options: { ...spec.options, itemsPerPart: 1 } } });
  cluster.runUntil(10_000);
  return cluster;
}

export const slowPartIsTakenBack: DirectedScenario = (mutation) => {
  const cluster = startSlowRemotePart(mutation);
  const { takenBack } = cluster.site.openWorkspace(cluster.requirePlan('j1'));
  settle(cluster);
  expectThat(takenBack.size > 0, 'no part was taken back');
};

/** The request for a take-back arrives when the changes of the part have just been made. */
export const takeBackIsLate: DirectedScenario = (mutation) => {
  const cluster = startCommand({ nodes: 3, kind: 'remote', mutation }, 180, 1_000, 1);
  const remoteNode = cluster.getNode('n2');
  const { records } = cluster.site.openWorkspace(cluster.requirePlan('j1'));
  const findReturned = () => [...(remoteNode.executor?.runs.values() ?? [])].find((run) => records.has(run.assignment));
  for (let step = 0; step < 50_000 && findReturned() === undefined; step += 1) wait(cluster, 0.1);
  expectThat(findReturned() !== undefined, 'the remote worker has returned no part');
  findReturned()?.takeBack();
  settle(cluster);
};

/** A node gets no reply of the store for longer than a request waits. */
export const commitRepliesAreLost: DirectedScenario = (mutation) => {
  const cluster = startCommand({ nodes: 3, kind: 'local', mutation }, 180, 1_000, 1);
  cluster.bus.links.cutOneWay('store', cluster.getNode('n2').name);
  wait(cluster, 15_000);
  cluster.bus.links.heal();
  settle(cluster);
};

/** A remote node is cut off while it runs an item. */
export function cutLink(ms: number): void {
  const cluster = startCommand({ nodes: 3, kind: 'remote' }, 6, 20_000);
  const remoteNode = cluster.getNode('n2');
  expectThat((remoteNode.executor?.runs.size ?? 0) > 0, 'the remote worker runs no item');
  remoteNode.connect(false);
  wait(cluster, ms);
  remoteNode.connect(true);
  settle(cluster);
}
