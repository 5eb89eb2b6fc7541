// @tier ci
import { createHeartbeat, createJobRecord, openPart } from '../testing/assigner.scenario.js';
import { stepMax } from './assigner/deferred.js';
import { queuedMax } from './scheduler-types.js';
import { stepScheduler } from './scheduler.js';
import { VirtualCluster } from '../testing/virtual-cluster.scenario.js';

const itemMs = 100;

/** Starts a job that would take `jobS` seconds without any loss. */
function start(nodes: number, slots: number, jobS: number, partsPerSecond: number, msPerItem = itemMs) {
  const cluster = new VirtualCluster(msPerItem);
  const { assigner } = cluster.scheduler;
  Object.assign(assigner, { config: { ...assigner.config, partsPerSecond } });
  const items = (nodes * slots * jobS * 1_000) / msPerItem;
  cluster.addNodes(nodes, slots);
  cluster.run(1_000);
  cluster.submit(createJobRecord('large', items));
  return { cluster, assigner, items };
}

/** Returns how many parts end in each of the next seconds, until the job has ended. */
function runSeconds(cluster: VirtualCluster, secondsMax: number): number[] {
  const rates: number[] = [];
  while (!cluster.isDone && rates.length < secondsMax) {
    const before = cluster.totals.parts;
    cluster.run(1_000);
    rates.push(cluster.totals.parts - before);
  }
  return rates;
}

/** Counts how often the scheduler reads the slots of a node, which every decision about the node does. */
function countNodeReads({ scheduler }: VirtualCluster): { count: number } {
  const reads = { count: 0 };
  for (const node of scheduler.assigner.nodes.values()) {
    const { slots } = node;
    Object.defineProperty(node, 'slots', { get: () => ((reads.count += 1), slots) });
  }
  return reads;
}

describe('a large cluster', () => {
  it('looks at about as many nodes for each message as a small one', () => {
    const [small = 0, large] = [10, 300].map((nodes) => {
      const { cluster } = start(nodes, 2, 100, nodes);
      cluster.run(2_000);
      const reads = countNodeReads(cluster);
      const parts = runSeconds(cluster, 3).reduce((sum, rate) => sum + rate);
      expect(parts).toBeGreaterThan(2 * nodes);
      return reads.count / parts;
    });
    expect(large).toBeLessThan(1.5 * small);
  });

  it('makes no plan for a heartbeat that changes nothing', () => {
    const { cluster, assigner } = start(2, 2, 100, 1);
    cluster.run(5_000);
    const { name, slots } = cluster.nodes[0]!;
    const node = assigner.nodes.get(name)!;
    const attempts = [...node.live.values()].map(({ ref }) => ({
      ...ref,
      phase: 'running' as const,
      items: 0,
      runningMs: 0,
    }));
    const send = (size: number) =>
      stepScheduler(
        cluster.scheduler,
        { kind: 'heartbeat', heartbeat: createHeartbeat(name, size, attempts) },
        cluster.now,
      );
    expect(send(slots)).toEqual([]);
    expect(send(slots + 1)).toMatchObject([{ kind: 'save' }]);
  });

  it('keeps the budget from the start to the end of a job, and its slots busy', () => {
    const { cluster, items } = start(20, 8, 200, 20);
    const rates = runSeconds(cluster, 300);
    expect(cluster.totals.items).toBe(items);
    // The first parts of such short items end within 3.2 s, and the later ones in similar waves. So only the mean is within the budget.
    expect(cluster.totals.parts / rates.length).toBeLessThanOrEqual(1.1 * 20);
    expect(cluster.totals.busyMs / (160 * rates.length * 1_000)).toBeGreaterThan(0.95);
  });

  it('keeps short parts for a small job next to a large one', () => {
    const { cluster, assigner } = start(20, 8, 1_000, 20);
    cluster.run(20_000);
    const small = createJobRecord('small', 40);
    cluster.submit(small);
    cluster.run(3_000);
    expect(assigner.jobs.get(small.spec.job)?.results.committed).toBe(40);
  });

  it('starts a job with few requests for each node', () => {
    const { cluster } = start(100, 32, 1_000, 1, 1_000);
    cluster.run(500);
    expect(cluster.nodes.every(({ running }) => running.size === 32)).toBe(true);
    expect(cluster.totals.sends).toBeLessThan(3 * 100);
  });

  it('loses no item if a hundred nodes fail at once and a hundred others join', () => {
    const { cluster, assigner, items } = start(220, 2, 20, 100);
    cluster.run(5_000);
    for (const node of cluster.nodes.slice(-100)) node.isAlive = false;
    cluster.run(3_600);
    expect(assigner.nodes.size).toBe(120);
    cluster.addNodes(100, 2);
    runSeconds(cluster, 60);
    expect(assigner.nodes.slots).toBe(440);
    expect(cluster.totals.items).toBe(items);
  });
});

describe('an overloaded leader', () => {
  it('ends no attempt while saves are slow', () => {
    const { cluster } = start(10, 8, 10_000, 20);
    cluster.saveMs = 1_200;
    cluster.run(30_000);
    expect(cluster.totals.ended).toBe(0);
  });

  it('loses no node while the heartbeats of most nodes wait in its backlog', () => {
    const { cluster, assigner } = start(20, 1, 1_000, 0.01);
    cluster.run(5_000);
    for (const node of cluster.nodes) node.isAlive = false;
    cluster.run(6_000);
    for (const node of cluster.nodes.slice(1)) node.isAlive = true;
    cluster.run(1_000);
    expect(assigner.nodes.size).toBe(20);
    cluster.run(4_000);
    expect(assigner.nodes.size).toBe(19);
  });

  it('accepts after some time that most nodes have failed', () => {
    const { cluster, assigner } = start(20, 1, 1_000, 500);
    for (const node of cluster.nodes.slice(1)) node.isAlive = false;
    cluster.run(19_000);
    expect(assigner.nodes.size).toBe(1);
  });

  it('loads a job with many parts in several steps, and applies later events after them', () => {
    const { scheduler } = new VirtualCluster(itemMs);
    const parts = Array.from({ length: stepMax + 1 }, (_, from) => openPart('map', from, from + 1));
    const record = createJobRecord('large', parts.length, { cut: parts.length });
    const counts = { committed: 0, failed: 0, open: parts.length };
    const countParts = () => scheduler.assigner.jobs.get(record.spec.job)?.parts.size;
    const pause = [{ kind: 'planAgain' }];
    expect(stepScheduler(scheduler, { kind: 'jobLoaded', record, counts, parts, bytesPerItem: 0 }, 0)).toEqual(pause);
    const heartbeat = createHeartbeat(record.spec.contact, 1, []);
    expect(stepScheduler(scheduler, { kind: 'heartbeat', heartbeat }, 0)).toEqual([]);
    for (const loaded of [stepMax, stepMax + 1]) {
      expect(stepScheduler(scheduler, { kind: 'tick' }, 0)).toEqual(pause);
      expect(countParts()).toBe(loaded);
    }
    expect(stepScheduler(scheduler, { kind: 'tick' }, 0)).toMatchObject([{ kind: 'save' }]);
  });

  it('keeps its state if the heartbeats of many nodes wait for a save', () => {
    const { cluster } = start(400, 1, 1_000, 500);
    for (let i = 0; i <= queuedMax; i += 1) cluster.handle({ kind: 'tick' });
    expect(cluster.scheduler.queue.length).toBeGreaterThan(queuedMax);
  });
});
