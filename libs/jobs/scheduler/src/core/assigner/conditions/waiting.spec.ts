import type { Waiting } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, createHeartbeat, openPart } from '../../../testing/assigner.scenario.js';
import { listWaiting } from './waiting.js';

const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };
const options = { timeoutMs: 10_000, retries: 2, tolerate: 0, priority: 100, buckets: 4, itemsPerPart: 1 };
const find = (cluster: Scenario): Waiting | undefined =>
  listWaiting(cluster.state, cluster.now, 5_000_000).at(-1)?.waiting;

describe('the reason why a job waits', () => {
  it('is that all slots are busy, with the share that its priority gives it', () => {
    const cluster = Scenario.withNode(8);
    cluster.load(createJobRecord('first', 10, { spec: { options: { ...options, priority: 300 } } }));
    cluster.load(createJobRecord('second', 10, { spec: { options } }));
    const text = 'Other jobs use all 8 slots. It gets 2 slots as their items end.';
    expect(find(cluster)).toEqual({ code: 'slots', text, used: 0 });
  });

  it('counts only the slots of the nodes that fit, because other nodes may be idle', () => {
    const cluster = Scenario.withNode(8);
    const heartbeat = { ...createHeartbeat(parseNodeId('node-2'), 2, []), labels: { gpu: 'a100' } };
    cluster.do({ kind: 'heartbeat', heartbeat });
    cluster.load(createJobRecord('j', 100, { spec: { options: { ...options, placement: { gpu: [] } } } }));
    expect(find(cluster)?.text).toBe('It runs in all 2 slots of the nodes that fit.');
  });

  it('is the rate, if further slots would only wait for their start', () => {
    const cluster = Scenario.withNode(2);
    cluster.load(createJobRecord('j', 100, { spec: { options: { ...options, rate: '1/m' } } }));
    expect(find(cluster)).toEqual({
      code: 'rate',
      text: 'Its items start as fast as its rate of 1/m allows.',
      used: 1,
    });
  });

  it.each([
    [1_000, 'rate'],
    [5_000, 'slots'],
  ])('is the rate only if more slots would not help, with items of %d ms', (busyMs, code) => {
    const cluster = Scenario.withNode(2);
    const [first] = cluster.load(
      createJobRecord('j', 100, { spec: { options: { ...options, rate: '2/s' } } }),
    ).attempts;
    cluster.finish(first!, { items: 1, busyMs });
    expect(find(cluster)?.code).toBe(code);
  });

  it('is that the store does not accept changes', () => {
    const cluster = new Scenario();
    cluster.load(createJobRecord('j', 10, { spec: { options } }));
    // The first failed request causes no pause, so record two.
    for (const _ of [1, 2]) cluster.state.jobs.get(parseJobId('j'))!.storeErrors.add(undefined, cluster.now);
    expect(find(cluster)).toEqual({ code: 'store', text: 'The database does not accept changes to this job.' });
  });

  it('is the concurrency of the job', () => {
    const cluster = Scenario.withNode(4);
    cluster.load(createJobRecord('j', 10, { spec: { options: { ...options, concurrency: 1 } } }));
    expect(find(cluster)).toEqual({
      code: 'concurrency',
      text: 'It has the 1 worker that --jobs allows.',
      used: 1,
    });
  });

  it('is that its placement permits no node, until the job fails', () => {
    const cluster = new Scenario();
    cluster.wait(4_000).sendHeartbeat('node-1', 1);
    cluster.load(createJobRecord('j', 10, { spec: { options: { ...options, placement: { gpu: [] } } } }));
    expect(find(cluster)).toMatchObject({ code: 'placement', text: expect.stringContaining('gpu'), until: 5_300_000 });
  });

  it('is that all nodes that fit are drained', () => {
    const cluster = new Scenario();
    const heartbeat = { ...createHeartbeat(parseNodeId('node-1'), 2, []), drained: true };
    cluster.do({ kind: 'heartbeat', heartbeat });
    cluster.load(createJobRecord('j', 10, { spec: { options } }));
    expect(find(cluster)).toEqual({ code: 'drained', text: 'The nodes that fit are drained: node-1.' });
  });

  it('is that the object storage is unavailable, without a time limit, and other jobs use the slots', () => {
    const cluster = new Scenario();
    cluster.wait(5_000).sendHeartbeat('node-1', 1);
    const [first] = cluster.load(createJobRecord('j', 10, { spec: { options } })).attempts;
    const reason = { code: 'OBJECTS_UNAVAILABLE', message: 'the storage does not reply' };
    const returned = cluster.finish(first!, { outcome: 'abandoned', incompatible: reason });
    expect({ attempts: returned.attempts, advances: returned.advances }).toEqual({ attempts: [], advances: [] });
    expect(find(cluster)).toEqual({ code: 'files', text: 'Its files cannot be read: the storage does not reply' });
    // The node receives one part as a test. This part waits for its files, so the node still gets no other part of the job.
    expect(cluster.wait(10_000).sendHeartbeat('node-1', 4).attempts).toMatchObject([{ job: 'j' }]);
    const [trial] = cluster.listAttempts(parseNodeId('node-1')).map((attempt) => ({ ...attempt, runningMs: 1_500 }));
    expect(cluster.wait(1_000).sendHeartbeat('node-1', 4, [trial!]).attempts).toEqual([]);
    const { attempts, notes } = cluster.finish(
      { ...trial!, node: parseNodeId('node-1') },
      { outcome: 'abandoned', incompatible: reason },
    );
    expect({ attempts, notes }).toEqual({ attempts: [], notes: [] });
    const [other] = cluster.load(createJobRecord('other', 1, { spec: { options } })).attempts;
    expect(other?.job).toBe('other');
    cluster.finish(other!);
    const later = cluster.wait(3_600_000).sendHeartbeat('node-1', 1);
    expect({ advances: later.advances, attempts: later.attempts }).toMatchObject({
      advances: [],
      attempts: [{ job: 'j' }],
    });
  });

  it.each([
    [3_000, '3 s'],
    [493_000, '8 min 13 s'],
  ])('is the pause before a retry: %i ms', (cooldownMs, pause) => {
    const cluster = Scenario.withNode(2);
    const pending = openPart('map', 7, 8, { tries: 2, cooldownMs });
    cluster.load(createJobRecord('j', 10, { cut: 10, spec: { options } }), {}, [pending]);
    expect(find(cluster)).toEqual({
      code: 'retry',
      text: `Item 8 is tried again in ${pause} (try 3 of 3).`,
      until: 5_000_000 + cooldownMs,
    });
  });

  it('is the pause before a retry if other items must wait because none has succeeded', () => {
    const cluster = Scenario.withNode(2);
    const retry = { tries: 1, cooldownMs: 30_000 };
    const children = Array.from({ length: 20 }, (_, n) => openPart('map', n, n + 1, retry));
    const spec = { options: { ...options, itemsPerPart: 20, concurrency: 1 } };
    const [first] = cluster.load(createJobRecord('j', 100, { spec })).attempts;
    expect(cluster.finish(first!, { items: 0, children }).attempts).toEqual([]);
    expect(find(cluster)).toEqual({
      code: 'retry',
      text: 'Item 1 is tried again in 30 s (try 2 of 3).',
      until: 5_030_000,
    });
  });

  it('is that split has not returned an item', () => {
    const cluster = Scenario.withNode(2);
    const spec = { options, functions: { ...functions, split: true }, input: { kind: 'split' as const } };
    cluster.load(createJobRecord('j', 0, { state: 'splitting', sealed: false, spec }));
    expect(find(cluster)).toEqual({ code: 'input', text: 'split() has not yielded an item yet.' });
  });

  it('is that other steps must end first', () => {
    const cluster = Scenario.withNode(8);
    const spec = { options, functions: { ...functions, reduce: true, gather: true } };
    const live = [{ attempt: 1, node: parseNodeId('node-1') }];
    const open = openPart('reduce', 0, 1, { state: 'assigned', lastAttempt: 1, live });
    cluster.load(createJobRecord('j', 10, { cut: 10, state: 'gathering', spec }), { committed: 10 }, [open]);
    expect(find(cluster)).toEqual({ code: 'steps', text: 'gather starts after 1 more reduce part.' });
  });

  it('does not exist while the next part can start', () => {
    const cluster = Scenario.withNode(2);
    cluster.load(createJobRecord('j', 1, { spec: { options } }));
    expect(find(cluster)).toBeUndefined();
  });
});
