import type { StoredOptions } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord, openPart } from '../../../testing/assigner.scenario.js';
import type { Plan } from '../plan.js';
import { nodeWaitMsMax } from '../config.js';
import { listWaiting } from './waiting.js';

const gib = 2 ** 30;
const node = parseNodeId('node-1');
const node2 = parseNodeId('node-2');

function createJob(id: string, items: number, options: Partial<StoredOptions> = {}) {
  const defaults = createJobRecord(id, items).spec.options;
  return createJobRecord(id, items, { spec: { options: { ...defaults, itemsPerPart: 1, ...options } } });
}

/** Sends the heartbeat of a node with 16 GiB of memory. */
function join(cluster: Scenario, slots: number, gpus = 0, name = node): Plan {
  const heartbeat = createHeartbeat(name, slots, cluster.listAttempts(name));
  return cluster.do({ kind: 'heartbeat', heartbeat: { ...heartbeat, gpus, workerMemoryBytes: 16 * gib } });
}

function createCluster(slots: number, gpus = 0): Scenario {
  const cluster = new Scenario();
  join(cluster, slots, gpus);
  return cluster;
}

const listSizes = ({ sends }: Plan): number[] =>
  sends.flatMap((send) => send.assignments.map(({ slots = 1 }) => slots));
const explainLast = ({ state, now }: Scenario) => listWaiting(state, now, 0).at(-1)?.waiting.text;

/** Ends the oldest attempt again and again, one each `stepMs`. Returns the ended attempts. */
function runInOrder(
  cluster: Scenario,
  steps: number,
  stepMs: number,
  beforeStep: (n: number) => void = () => undefined,
) {
  return Array.from({ length: steps }, (_, n) => {
    beforeStep(n);
    const [oldest] = cluster.state.nodes.get(node)!.live.values();
    cluster.wait(stepMs).finish({ ...oldest!.ref, node }, { busyMs: 1_000 });
    return oldest!;
  });
}

describe('the slots of an attempt', () => {
  it.each([
    [{ cpus: 3 }, [3, 3]],
    [{ limits: { memoryBytes: 2 * gib } }, [1, 1, 1, 1, 1, 1, 1, 1]],
    [{ limits: { memoryBytes: 6 * gib + 1 } }, [4, 4]],
    [{ cpus: 5, limits: { memoryBytes: 4 * gib } }, [5]],
  ])('follow from %j', (options, sizes) => {
    expect(listSizes(createCluster(8).load(createJob('j', 100, options)))).toEqual(sizes);
  });

  it('leave the remaining slots to other jobs', () => {
    const cluster = createCluster(4);
    cluster.load(createJob('wide', 100, { cpus: 3 }));
    expect(explainLast(cluster)).toBe('No node has enough free slots for its next part.');
    expect(listSizes(cluster.load(createJob('narrow', 100, { priority: 1 })))).toEqual([1]);
  });

  it('determine the size of the parts', () => {
    const cluster = createCluster(8);
    const [first] = cluster.load(createJob('j', 403, { cpus: 4, itemsPerPart: undefined })).attempts;
    expect(cluster.finish(first!).attempts[0]?.part).toBe('map:3-163');
  });

  it('are known to a new leader from heartbeats', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJob('j', 100));
    const held = cluster.listAttempts(node).map((one) => ({ ...one, slots: 3 }));
    expect(cluster.sendHeartbeat('node-1', 4, held).attempts).toHaveLength(1);
  });

  it('are in an assignment that a new leader sends again', () => {
    const cluster = new Scenario();
    const part = openPart('map', 0, 1, { state: 'assigned', lastAttempt: 1, live: [{ attempt: 1, node }] });
    cluster.load({ ...createJob('j', 1, { limits: { memoryBytes: 8 * gib } }), cut: 1 }, {}, [part]);
    const heartbeat = { ...createHeartbeat(node, 4, []), workerMemoryBytes: 16 * gib };
    expect(listSizes(cluster.wait(2_000).do({ kind: 'heartbeat', heartbeat }))).toEqual([2]);
  });
});

describe('a wide job', () => {
  it('gets a whole node while jobs with one slot keep arriving', () => {
    const cluster = createCluster(4);
    cluster.load(createJob('first', 4));
    cluster.load(createJob('wide', 1, { cpus: 4 }));
    const ended = runInOrder(cluster, 6, 250, (n) => cluster.load(createJob(`narrow-${n}`, 3)));
    expect(ended.map(({ ref }) => ref.job)).toContain('wide');
  });

  it('reserves only the node that lacks the fewest slots, and starts when that node has room', () => {
    const cluster = createCluster(4);
    join(cluster, 4, 0, node2);
    const { attempts } = cluster.load(createJob('narrow', 100));
    const [first, second] = [node, node2].map((name) => attempts.filter((one) => one.node === name));
    cluster.wait(1_000).load(createJob('wide', 1, { cpus: 3 }));
    expect(cluster.finish(second![0]!).attempts).toEqual([]);
    expect(cluster.finish(second![1]!).attempts).toEqual([]);
    expect(cluster.finish(first![0]!).attempts).toMatchObject([{ job: 'narrow', node }]);
    expect(cluster.finish(second![2]!).attempts).toMatchObject([{ job: 'wide', node: node2 }]);
  });

  it('gets as many slots as a narrow job, not as many attempts', () => {
    const cluster = createCluster(16);
    cluster.load(createJob('wide', 10_000, { cpus: 4 }));
    cluster.load(createJob('narrow', 10_000));
    const ended = runInOrder(cluster, 2_000, 100);
    const wide = ended.filter(({ slots }) => slots === 4).length;
    expect((4 * wide) / (ended.length - wide)).toBeCloseTo(1, 0);
  });

  it('waits for a node that is large enough, and fails if none appears', () => {
    const cluster = createCluster(2);
    expect(cluster.wait(5_000).load(createJob('j', 1, { cpus: 4 })).attempts).toEqual([]);
    expect(explainLast(cluster)).toContain('too small');
    expect(join(cluster, 4, 0, parseNodeId('large')).attempts).toMatchObject([{ node: 'large' }]);
    cluster.load(createJob('gpu', 1, { gpus: 1 }));
    expect(join(cluster.wait(nodeWaitMsMax), 2).advances).toMatchObject([
      { job: 'gpu', failure: { code: 'NODE_NONE_FITS' } },
    ]);
  });
});

describe('a job with GPUs', () => {
  it('has no more attempts than GPUs, and leaves the other slots to other jobs', () => {
    const cluster = createCluster(4, 2);
    const { sends, attempts } = cluster.load(createJob('gpu', 100, { gpus: 1, priority: 1_000 }));
    expect(sends[0]?.assignments).toMatchObject([{ gpus: 1 }, { gpus: 1 }]);
    expect(cluster.load(createJob('cpu', 100)).attempts).toMatchObject([{ job: 'cpu' }, { job: 'cpu' }]);
    expect(cluster.finish(attempts[0]!).attempts[0]?.job).toBe('gpu');
  });

  it('gets two GPUs while a job with one GPU has more items', () => {
    const cluster = createCluster(4, 2);
    cluster.load(createJob('one', 100, { gpus: 1 }));
    cluster.load(createJob('two', 1, { gpus: 2 }));
    expect(runInOrder(cluster, 4, 500).map(({ ref }) => ref.job)).toContain('two');
  });
});

describe('an item that was stopped for memory', () => {
  const stop = (cluster: Scenario, { attempts }: Plan, tries: number): Plan =>
    cluster.finish(attempts[0]!, { items: 0, children: [openPart('map', 0, 1, { tries, needsMemory: true })] });

  it.each([
    [64, 1, [64]],
    [64, 2, [8, 64]],
    [6, 4, [2, 4, 6, 6]],
  ])('gets more of %i slots in each of %i retries, and all in the last', (slots, retries, sizes) => {
    const cluster = createCluster(slots);
    let planned = cluster.load(createJob('j', 1, { retries, retryDelayMs: 0 }));
    expect(sizes.flatMap((_, n) => listSizes((planned = stop(cluster, planned, n + 1))))).toEqual(sizes);
  });

  it('keeps other parts away from its slots until it has ended', () => {
    const cluster = createCluster(2);
    const first = cluster.load(createJob('j', 100));
    expect(stop(cluster, first, 1).attempts).toEqual([]);
    const retry = cluster.finish(first.attempts[1]!);
    expect(listSizes(retry)).toEqual([2]);
    expect(listSizes(cluster.finish(retry.attempts[0]!))).toEqual([1, 1]);
  });

  it('runs with its usual slots after ten minutes, because the item that blocks it may never end', () => {
    const cluster = createCluster(2);
    expect(stop(cluster, cluster.load(createJob('j', 100)), 1).attempts).toEqual([]);
    const beat = (ms: number) => cluster.wait(ms).sendHeartbeat('node-1', 2).attempts;
    expect(beat(599_000)).toEqual([]);
    expect(beat(1_000)).toMatchObject([{ part: 'map:0-1~1' }]);
  });

  it('lets the other items of its job use the nodes that are too busy for it', () => {
    const cluster = createCluster(2);
    join(cluster, 2, 0, node2);
    const first = cluster.load(createJob('j', 100));
    expect(stop(cluster, first, 1).attempts).toEqual([]);
    const other = first.attempts.find((one) => one.node === node2)!;
    expect(cluster.finish(other).attempts).toMatchObject([{ part: 'map:4-5', node: node2 }]);
  });

  it('starts on the first node with room', () => {
    const cluster = createCluster(2);
    stop(cluster, cluster.load(createJob('j', 2)), 1);
    expect(join(cluster, 2, 0, node2).attempts).toMatchObject([{ part: 'map:0-1~1', node: node2 }]);
  });
});
