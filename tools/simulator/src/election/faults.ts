import type { NodeId } from '@das/kernel';
import type { StrategyName } from '@das/election';
import type { RaftState } from '@das/election/testing';
import type { SimCluster } from './sim-cluster.js';

type Fault = (cluster: SimCluster, name: string, other: string) => void;

/** Faults for all strategies. Each one ends after some time, so that no fault lasts forever by chance. */
const common: readonly Fault[] = [
  (cluster, name) => {
    cluster.crash(name);
    cluster.time.callAfter(20 + cluster.rng() * 4_000, () => cluster.start(name));
  },
  // Restarts a node before other nodes notice the crash. The others may still rely on state that this node has lost.
  (cluster, name) => {
    cluster.crash(name);
    cluster.time.callAfter(1 + cluster.rng() * 60, () => cluster.start(name));
  },
  (cluster, name) => {
    cluster.stop(name);
    cluster.time.callAfter(500, () => cluster.start(name));
  },
  (cluster, name) => {
    cluster.pause(name);
    cluster.time.callAfter(cluster.rng() * 5_000, () => cluster.resume(name));
  },
  (cluster, name, other) => cluster.links.cut(name, other),
  (cluster, name, other) => cluster.links.cutOneWay(name, other),
  (cluster, name) => cluster.names.forEach((other) => cluster.links.cut(name, other)),
  (cluster, name) => cluster.names.forEach((other) => cluster.links.cutOneWay(name, other)),
  (cluster, name) => cluster.names.forEach((other) => cluster.links.cutOneWay(other, name)),
  (cluster, name) => cluster.links.cutOneWay(name, 'store'),
  (cluster) => {
    cluster.store.away = true;
    cluster.time.callAfter(cluster.rng() * 4_000, () => (cluster.store.away = false));
  },
  (cluster) => cluster.healAll(),
  (cluster, name, other) => cluster.deliverHint(name, { kind: 'memberDead', node: other as NodeId }),
  (cluster, name, other) => cluster.deliverHint(name, { kind: 'memberAlive', node: other as NodeId }),
  (cluster, name) => cluster.deliverHint(name, { kind: 'resign' }),
  (cluster, name) => cluster.restartSplitter(name),
  (cluster, name) => {
    cluster.deliverHint(name, { kind: 'disconnected' });
    cluster.time.callAfter(cluster.rng() * 2_000, () => cluster.deliverHint(name, { kind: 'connected' }));
  },
  (cluster, name) => {
    cluster.deliverHint(name, { kind: 'health', score: 6 });
    cluster.time.callAfter(cluster.rng() * 5_000, () => cluster.deliverHint(name, { kind: 'health', score: 0 }));
  },
  (cluster, name) => cluster.deliverHint(name, { kind: 'loopLag', lagMs: 400 }),
];

const ofRaft: readonly Fault[] = [
  // Simulates the loss of one disk at a time, and only while all other voters know their votes. The protocol does not survive the loss of
  // more disks.
  (cluster, name) => {
    const hasVotes = (other: string): boolean =>
      cluster.isUp(other) && cluster.getState<RaftState>(other).recovery === undefined;
    if (cluster.names.length === 1 || cluster.store.term === 0 || !cluster.names.every(hasVotes)) return;
    cluster.crash(name);
    cluster.loseDisk(name);
    cluster.time.callAfter(20 + cluster.rng() * 2_000, () => cluster.start(name));
  },
];

/** Returns the possible faults of a run. */
export const planFaults = (strategy: StrategyName): readonly Fault[] =>
  strategy === 'raft' ? [...common, ...ofRaft] : common;
