import { type CommandSpec, type AttemptFinished, formatPartId, limits } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { type Plan, mustSave } from './plan.js';
import {
  Scenario,
  createJobRecord,
  createHeartbeat,
  noFunctions,
  openPart,
  widen,
} from '../../testing/assigner.scenario.js';

const node2 = parseNodeId('node-2');
const functions = (...names: Array<keyof typeof noFunctions>) => ({
  ...noFunctions,
  ...Object.fromEntries(names.map((name) => [name, true])),
});

describe('assigning', () => {
  it('cuts a part for every free slot, saves it with its attempt, and sends it', () => {
    const cluster = Scenario.withNode(2);
    const planned = cluster.load(createJobRecord('j', 1_000));
    expect(planned.parts.map(({ part }) => part)).toEqual(['map:0-1', 'map:1-3']);
    expect(planned.cuts).toEqual([{ job: 'j', generation: 1, cut: 3 }]);
    expect(planned.attempts.map(({ part, attempt, node }) => [part, attempt, node])).toEqual([
      ['map:0-1', 1, 'node-1'],
      ['map:1-3', 1, 'node-1'],
    ]);
    expect(planned.sends[0]?.assignments).toHaveLength(2);
  });

  it('shares parts between nodes by their free slots', () => {
    const cluster = Scenario.withNode(2);
    cluster.sendHeartbeat('node-2', 2);
    const nodes = cluster.load(createJobRecord('j', 1_000)).attempts.map(({ node }) => node);
    expect(nodes.sort()).toEqual(['node-1', 'node-1', 'node-2', 'node-2']);
  });

  it('assigns a part only to a free slot, however short the parts are', () => {
    const cluster = Scenario.withNode(1);
    const record = createJobRecord('j', 30, { spec: { options: optionsWith({ itemsPerPart: 1 }) } });
    const [first] = cluster.load(record).attempts;
    expect(cluster.finish(first!, { busyMs: 5 }).attempts).toHaveLength(1);
    expect(cluster.wait(5).do({ kind: 'tick' }).attempts).toEqual([]);
  });

  it('assigns retries first, and then the lowest items', () => {
    const parts = [7, 2, 5].map((item) => openPart('map', item, item + 1, { lastAttempt: item === 5 ? 1 : 0 }));
    const record = createJobRecord('j', 10, { cut: 9 });
    const { attempts } = Scenario.withNode(5).load(record, {}, [...parts, openPart('map', 8, 9, { tries: 1 })]);
    expect(attempts.map(({ part }) => part)).toEqual(['map:8-9~1', 'map:2-3', 'map:5-6', 'map:7-8', 'map:9-10']);
  });

  it('does not end an attempt that its node reports as queued, because it possibly starts at this moment', () => {
    const cluster = Scenario.withNode(1);
    const [{ node }] = cluster.load(createJobRecord('j', 1)).attempts as [Plan['attempts'][number]];
    cluster.sendHeartbeat('node-2', 1);
    const held = cluster.listAttempts(node).map((one) => ({ ...one, phase: 'queued' as const }));
    for (const ms of [0, 2_500]) expect(cluster.wait(ms).sendHeartbeat(node, 1, held).ended).toEqual([]);
  });

  it('limits the duration of a map part, unless the user chose its size', () => {
    const cluster = Scenario.withNode(1);
    const planned = cluster.load(createJobRecord('j', 1_000));
    expect(widen(planned.sends[0]?.assignments[0])?.timeSlice).toEqual({ runMs: 300, partMs: 1_000, partsMax: 2 });
    const later = cluster.finish(planned.attempts[0]!, { items: 500, busyMs: 5_000 });
    expect(widen(later.sends[0]?.assignments[0])?.timeSlice).toEqual({ runMs: 1_500, partMs: 1_000, partsMax: 2 });
    const fixed = Scenario.withNode(1);
    const [send] = fixed.load(
      createJobRecord('j', 1_000, { spec: { options: optionsWith({ itemsPerPart: 10 }) } }),
    ).sends;
    expect(widen(send?.assignments[0])?.timeSlice).toBeUndefined();
  });

  it.each([
    [true, 16],
    [false, undefined],
  ])(
    'limits the rest of a part to two parts per slot, if its command can stop between items (%s)',
    (perItem, partsMax) => {
      const command: CommandSpec = { run: 'shell', words: [], perItem, items: 'text', results: 'text' };
      const [send] = Scenario.withNode(8).load(createJobRecord('j', 1_000, { spec: { command } })).sends;
      expect(widen(send?.assignments[0])?.timeSlice).toEqual({ runMs: 300, partMs: 1_000, partsMax });
    },
  );

  it('assigns slots to jobs by priority', () => {
    const cluster = new Scenario();
    cluster.load(createJobRecord('low', 1_000, { spec: { options: optionsWith({ priority: 100 }) } }));
    cluster.load(createJobRecord('high', 1_000, { spec: { options: optionsWith({ priority: 300 }) } }));
    const jobs = cluster.sendHeartbeat('node-1', 4).attempts.map(({ job }) => job);
    expect(jobs.filter((job) => job === 'high')).toHaveLength(3);
  });

  it('limits a job to its concurrency', () => {
    const cluster = Scenario.withNode(8);
    const planned = cluster.load(createJobRecord('j', 1_000, { spec: { options: optionsWith({ concurrency: 3 }) } }));
    expect(planned.attempts).toHaveLength(3);
  });

  it('prefers another node for a retry, but uses the same node if there is no other', () => {
    const retry = openPart('map', 5, 6, { tries: 1, avoid: node2 });
    const alone = new Scenario();
    alone.sendHeartbeat('node-2', 1);
    expect(alone.load(createJobRecord('j', 6, { cut: 6 }), {}, [retry]).attempts[0]?.node).toBe('node-2');
    const two = new Scenario();
    two.sendHeartbeat('node-2', 4);
    two.sendHeartbeat('node-1', 1);
    expect(two.load(createJobRecord('j', 6, { cut: 6 }), {}, [retry]).attempts[0]?.node).toBe('node-1');
  });

  it('runs a step on the contact node, or on another node if the contact node is full', () => {
    const main = createJobRecord('j', 0, { spec: { functions: functions('main'), input: { kind: 'none' } } });
    const cluster = new Scenario();
    cluster.sendHeartbeat('node-2', 8);
    cluster.sendHeartbeat('node-1', 1);
    expect(cluster.load(main).attempts).toMatchObject([{ part: 'main:0-1', node: 'node-1' }]);
    const full = createJobRecord('k', 0, { spec: { functions: functions('main'), input: { kind: 'none' } } });
    expect(cluster.load(full).attempts).toMatchObject([{ part: 'main:0-1', node: 'node-2' }]);
  });

  it('assigns no parts to a draining node, and terminates the attempts that it rejected', () => {
    const cluster = Scenario.withNode(1);
    const [attempt] = cluster.load(createJobRecord('j', 100)).attempts;
    const { node, ...ref } = attempt!;
    const planned = cluster.do({ kind: 'attemptsRefused', node, attempts: [ref], reason: 'draining' });
    expect(planned.ended).toEqual([{ ...ref, reason: 'draining' }]);
    expect(planned.attempts).toEqual([]);
    expect(cluster.sendHeartbeat('node-2', 1).attempts).toMatchObject([{ part: ref.part, attempt: 2, node: 'node-2' }]);
  });

  it('limits the size of one plan', () => {
    const cluster = Scenario.withNode(100, { batchMax: 3 });
    expect(cluster.load(createJobRecord('j', 1_000)).attempts).toHaveLength(3);
  });

  it('saves nothing if there is no decision', () => {
    expect(mustSave(new Scenario().do({ kind: 'tick' }))).toBe(false);
  });
});

describe('lost nodes and messages', () => {
  it('terminates the attempts of a node without heartbeats and assigns their parts to another node', () => {
    const cluster = Scenario.withNode(1);
    const [attempt] = cluster.load(
      createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } }),
    ).attempts;
    for (let half = 0; half < 6; half += 1) {
      cluster.wait(500).do({ kind: 'tick' });
      cluster.sendHeartbeat('node-2', 1);
    }
    const planned = cluster.wait(500).do({ kind: 'tick' });
    expect(planned.ended).toMatchObject([{ part: 'map:0-16', attempt: 1, end: 'nodeLost' }]);
    expect(planned.attempts).toMatchObject([{ part: 'map:0-16', attempt: 2, node: 'node-2' }]);
    expect(planned.notes[0]?.message).toContain('node-1');
    expect(cluster.finish(attempt!, { outcome: 'staleAttempt' }).attempts).toEqual([]);
  });

  it('records the slot of each attempt that ran on a lost node: the last reported one, or a free one', () => {
    const cluster = Scenario.withNode(2);
    cluster.load(createJobRecord('j', 4, { spec: { options: optionsWith({ itemsPerPart: 1 }) } }));
    const [first] = cluster.listAttempts(parseNodeId('node-1'));
    cluster.sendHeartbeat('node-1', 2, [{ ...first!, slot: 1 }]);
    const { ended } = cluster.do({ kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'dead' });
    expect(ended.map(({ part, slot }) => `${part} ${slot}`)).toEqual(['map:0-1 1', 'map:1-2 0']);
  });

  it('considers no node lost while the leader is disconnected, and for one timeout after its reconnect', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 16));
    cluster.wait(4_000).do({ kind: 'connection', up: false });
    expect(cluster.do({ kind: 'tick' }).ended).toEqual([]);
    cluster.wait(60_000).do({ kind: 'connection', up: true });
    for (let tick = 0; tick < 5; tick += 1) expect(cluster.wait(500).do({ kind: 'tick' }).ended).toEqual([]);
    for (let tick = 0; tick < 2; tick += 1) cluster.wait(500).do({ kind: 'tick' });
    expect(cluster.plans.at(-1)?.ended ?? []).toHaveLength(1);
  });

  it('considers no node lost right after a pause of its own process', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 16));
    cluster.wait(10_000);
    expect(cluster.do({ kind: 'tick' }).ended).toEqual([]);
  });

  it('uses the time of the timer, so that a slow save does not look like a pause', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 16));
    const ended = [];
    for (let save = 0; save < 3; save += 1) {
      const began = cluster.now;
      cluster.wait(2_000);
      for (const late of [500, 1_000, 1_500, 2_000])
        ended.push(...cluster.do({ kind: 'tick', at: began + late }).ended);
    }
    expect(ended).toHaveLength(1);
  });

  it('terminates the attempts of a node immediately if membership reports it as lost', () => {
    const cluster = new Scenario();
    cluster.sendHeartbeat('node-2', 1);
    cluster.load(createJobRecord('j', 16));
    const planned = cluster.do({ kind: 'nodeLost', node: node2, reason: 'dead' });
    expect(planned.ended).toMatchObject([{ attempt: 1, reason: 'dead' }]);
  });

  it('keeps the attempts of a node that gossip cannot reach, as long as its heartbeats arrive', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 16));
    cluster.wait(900).do({ kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'dead', isUnconfirmed: true });
    cluster.sendHeartbeat('node-1', 1);
    for (let tick = 0; tick < 5; tick += 1) cluster.wait(500).do({ kind: 'tick' });
    expect(cluster.plans.flatMap(({ ended }) => ended)).toEqual([]);
  });

  it.each([0, 1_000, 2_000])('follows gossip after 1.5 s without heartbeats, if its report comes after %d ms', (ms) => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 16));
    const report = { kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'dead', isUnconfirmed: true } as const;
    const ended = [0, 500, 1_000, 1_500, 2_000].map((at) => {
      const planned = cluster.do(at === ms ? report : { kind: 'tick' });
      cluster.wait(500);
      return planned.ended.map(({ reason }) => reason);
    });
    expect(ended).toEqual([[], [], [], [], ['dead']]);
  });

  it('lets the running attempt of a node that returns continue until its part is committed', () => {
    const cluster = Scenario.withNode(1);
    const node = parseNodeId('node-1');
    cluster.load(createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } }));
    const old = cluster.listAttempts(node);
    cluster.wait(4_000).do({ kind: 'nodeLost', node, reason: 'dead' });
    const sendHeartbeat = () =>
      cluster.wait(1_000).sendHeartbeat(node, 1, [...old, ...cluster.listAttempts(node)]).drops;
    expect([sendHeartbeat(), sendHeartbeat(), sendHeartbeat(), sendHeartbeat()].flat()).toEqual([]);
    cluster.finish({ ...cluster.listAttempts(node)[0]!, node });
    expect([sendHeartbeat(), sendHeartbeat(), sendHeartbeat()].flat()).toMatchObject([{ attempts: [{ attempt: 1 }] }]);
  });

  it('stops an attempt of a node that returns if the attempt uses locks', () => {
    const cluster = Scenario.withNode(1);
    const node = parseNodeId('node-1');
    cluster.load(createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } }));
    const old = cluster.listAttempts(node).map((attempt) => ({ ...attempt, usesLocks: true }));
    cluster.wait(4_000).do({ kind: 'nodeLost', node, reason: 'dead' });
    const drops = [1, 2, 3].flatMap(
      () => cluster.wait(1_000).sendHeartbeat(node, 1, [...old, ...cluster.listAttempts(node)]).drops,
    );
    expect(drops).toMatchObject([{ attempts: [{ attempt: 1 }] }]);
  });

  it('terminates the attempts of a lost node that are loaded later, until its next heartbeat', () => {
    const cluster = Scenario.withNode(1);
    cluster.do({ kind: 'nodeLost', node: node2, reason: 'dead' });
    const held = openPart('map', 0, 16, { lastAttempt: 3, live: [{ attempt: 3, node: node2 }] });
    const record = createJobRecord('j', 32, { cut: 16, spec: { options: optionsWith({ itemsPerPart: 16 }) } });
    const planned = cluster.load(record, {}, [held]);
    expect(planned.ended).toMatchObject([{ part: 'map:0-16', attempt: 3, reason: 'dead' }]);
    expect(planned.attempts).toMatchObject([{ part: 'map:0-16', attempt: 4, node: 'node-1' }]);
    expect(cluster.state.jobs.get(record.spec.job)?.attempts.count).toBe(1);
    cluster.sendHeartbeat('node-2', 1);
    const again = cluster.load(createJobRecord('k', 16, { cut: 16 }), {}, [held]);
    expect(again.ended).toEqual([]);
  });

  it('limits the number of lost nodes in memory', () => {
    const cluster = new Scenario();
    for (let node = 0; node <= limits.nodesMax; node += 1)
      cluster.do({ kind: 'nodeLost', node: parseNodeId(`stranger-${node}`), reason: 'left' });
    expect(cluster.state.detector.lost.size).toBe(limits.nodesMax);
    expect(cluster.state.detector.lost.has(parseNodeId(`stranger-${limits.nodesMax}`))).toBe(true);
  });

  it('sends a missing attempt again with the same number, and terminates it if it is still missing', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } }));
    expect(cluster.wait(1_000).sendHeartbeat('node-1', 1, []).sends).toEqual([]);
    const resent = cluster.wait(1_000).sendHeartbeat('node-1', 1, []);
    expect(resent.sends[0]?.assignments).toMatchObject([{ part: 'map:0-16', attempt: 1 }]);
    expect(mustSave(resent)).toBe(false);
    cluster.wait(1_000).sendHeartbeat('node-1', 1, []);
    const ended = cluster.wait(1_000).sendHeartbeat('node-1', 1, []);
    expect(ended.ended).toMatchObject([{ part: 'map:0-16', attempt: 1 }]);
    expect(ended.attempts).toMatchObject([{ part: 'map:0-16', attempt: 2 }]);
  });

  it('keeps an attempt that waits for its commit on a live node', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } }));
    const held = cluster
      .listAttempts(parseNodeId('node-1'))
      .map((attempt) => ({ ...attempt, phase: 'committing' as const }));
    for (let heartbeat = 0; heartbeat < 20; heartbeat += 1) {
      expect(cluster.wait(1_000).sendHeartbeat('node-1', 1, held).ended).toEqual([]);
    }
  });

  it('gives the slot of an attempt that waits for its commit to another part, up to a limit', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 1_000, { spec: { options: optionsWith({ itemsPerPart: 1 }) } }));
    const nextPart = (): number => {
      const held = cluster
        .listAttempts(parseNodeId('node-1'))
        .map((attempt) => ({ ...attempt, phase: 'committing' as const }));
      return cluster.wait(1_000).sendHeartbeat('node-1', 1, held).attempts.length;
    };
    const assigned = Array.from({ length: 110 }, nextPart);
    expect(assigned.slice(0, 100)).toEqual(Array(100).fill(1));
    expect(assigned.slice(100)).toEqual(Array(10).fill(0));
  });

  it('asks a node to stop unknown attempts', () => {
    const cluster = new Scenario();
    const job = createJobRecord('x', 1).spec.job;
    const part = formatPartId('map', 0, 1, 0);
    const unknownAttempt = { job, generation: 1, part, attempt: 1 };
    const held = [{ ...unknownAttempt, phase: 'running' as const, items: 0, runningMs: 0 }];
    cluster.wait(5_000);
    for (let heartbeat = 0; heartbeat < 5; heartbeat += 1)
      expect(cluster.wait(1_000).sendHeartbeat('node-1', 1, held).drops).toEqual([]);
    cluster.do({ kind: 'allLoaded' });
    const drops = [1, 2, 3].map(() => cluster.wait(1_000).sendHeartbeat('node-1', 1, held).drops);
    expect(drops).toEqual([[], [], [{ node: 'node-1', attempts: [unknownAttempt] }]]);
  });

  it('starts another attempt immediately after one was abandoned', () => {
    const cluster = Scenario.withNode(1);
    const [attempt] = cluster.load(
      createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } }),
    ).attempts;
    const planned = cluster.finish(attempt!, { outcome: 'abandoned', reason: 'stopping' });
    expect(planned.ended).toMatchObject([{ attempt: 1, reason: 'stopping' }]);
    expect(planned.attempts).toMatchObject([{ attempt: 2 }]);
  });

  it('assigns a returned part to another node, and fails the job after too many returns', () => {
    const cluster = Scenario.withNode(4, { returnsMax: 3 });
    const record = createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } });
    let [attempt] = cluster.load(record).attempts;
    cluster.sendHeartbeat('node-2', 1);
    const reason = 'no space left on device '.repeat(20);
    const first = cluster.finish(attempt!, { outcome: 'abandoned', reason });
    expect(first.attempts).toMatchObject([{ node: 'node-2', attempt: 2 }]);
    expect(first.ended[0]?.reason).toHaveLength(200);
    [attempt] = first.attempts;
    expect(cluster.finish(attempt!, { outcome: 'abandoned', reason }).attempts).toEqual([]);
    [attempt] = cluster.wait(2_000).sendHeartbeat('node-1', 1).attempts;
    const last = cluster.finish(attempt!, { outcome: 'abandoned', reason: 'no space' });
    expect(last.advances).toMatchObject([{ to: 'failed', failure: { code: 'PART_RETURNED', part: 'map:0-16' } }]);
  });

  it('uses the heartbeat of a long part before the part ends', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 1_000));
    const held = cluster
      .listAttempts(parseNodeId('node-1'))
      .map((attempt) => ({ ...attempt, items: 4, runningMs: 2_000 }));
    const next = cluster
      .wait(1_000)
      .do({ kind: 'heartbeat', heartbeat: createHeartbeat(parseNodeId('node-1'), 2, held) });
    expect(next.parts).toMatchObject([{ part: 'map:1-3' }]);
  });
});

describe('reloading a job', () => {
  it('is not necessary for new items', () => {
    const cluster = Scenario.withNode(4);
    const open = {
      state: 'splitting' as const,
      sealed: false,
      spec: { functions: functions('map', 'split'), input: { kind: 'split' as const } },
    };
    cluster.load(createJobRecord('j', 0, open));
    expect(cluster.load(createJobRecord('j', 10, open)).parts).not.toEqual([]);
  });

  it('ignores a record that was read before the last advance', () => {
    const cluster = new Scenario();
    const record = createJobRecord('j', 0, { spec: { functions: functions('map', 'gather') } });
    const [advance] = cluster.load(record).advances;
    const gathering = { ...record, state: 'gathering' as const };
    const parts = advance!.parts;
    cluster.do({ kind: 'advanced', job: record.spec.job, outcome: 'advanced', record: gathering, parts });
    cluster.load(record);
    expect(cluster.state.jobs.get(record.spec.job)?.record.state).toBe('gathering');
    const splitting = createJobRecord('k', 10, {
      state: 'splitting',
      sealed: false,
      spec: { functions: functions('map', 'split'), input: { kind: 'split' } },
    });
    cluster.load(splitting);
    cluster.load({ ...splitting, items: 4 });
    expect(cluster.state.jobs.get(splitting.spec.job)?.record.items).toBe(10);
  });

  it('is not complete after a reply without parts', () => {
    const cluster = Scenario.withNode(1);
    const record = createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } });
    cluster.load(record);
    cluster.do({ kind: 'jobsStale', jobs: [record.spec.job] });
    const counts = { committed: 0, failed: 0, open: 1 };
    const planned = cluster.do({ kind: 'jobLoaded', record, counts, parts: undefined, bytesPerItem: 0 });
    expect(planned.loads).toEqual(['j']);
    expect(cluster.listAttempts(parseNodeId('node-1'))).toHaveLength(1);
  });

  it('adds failures that only the store has counted', () => {
    const fatal = { code: 'SCRIPT_RAISED', message: 'gather raised' };
    const cluster = new Scenario();
    const record = createJobRecord('j', 5, { cut: 5, sealed: false });
    cluster.load(record);
    expect(cluster.load(record, { failed: 1, fatal }).advances).toMatchObject([{ to: 'failed', failure: fatal }]);
  });

  it('happens if the store has open parts that are unknown here', () => {
    const cluster = new Scenario();
    const record = createJobRecord('j', 5, { cut: 5, sealed: false });
    cluster.load(record);
    const lost = { kind: 'jobLoaded' as const, record, parts: undefined, bytesPerItem: 0 };
    expect(cluster.do({ ...lost, counts: { committed: 0, failed: 0, open: 2 } }).loads).toEqual(['j']);
  });

  it('keeps the number of failures that the store has counted, and sends it with the advance', () => {
    const record = createJobRecord('j', 4, { cut: 4, spec: { options: optionsWith({ tolerate: 3 }) } });
    expect(new Scenario().load(record, { failed: 2 }).advances).toMatchObject([{ to: 'succeeded', failed: 2 }]);
  });

  it('is not necessary for a new job, which is added only once', () => {
    const cluster = Scenario.withNode(2);
    const record = createJobRecord('j', 100);
    expect(cluster.do({ kind: 'jobCreated', record }).attempts).toHaveLength(2);
    expect(cluster.do({ kind: 'jobCreated', record }).attempts).toEqual([]);
    expect(cluster.listAttempts(parseNodeId('node-1'))).toHaveLength(2);
  });

  it('replaces an older generation', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 100));
    const planned = cluster.load(createJobRecord('j', 50, { generation: 2 }));
    expect(planned.parts[0]).toMatchObject({ generation: 2, part: 'map:0-1' });
    expect(cluster.load(createJobRecord('j', 50, { generation: 1 })).parts).toEqual([]);
  });

  it('is not necessary after the job has ended, and a message confirms that no node runs the job', () => {
    const cluster = Scenario.withNode(1);
    const record = createJobRecord('j', 100);
    cluster.load(record);
    cluster.do({ kind: 'jobRemoved', job: record.spec.job });
    expect(cluster.sendHeartbeat('node-1', 1, []).notes).toMatchObject([{ job: 'j' }]);
    expect(cluster.state.jobs.size).toBe(0);
  });
});

describe('late, repeated and unknown events', () => {
  const oneAttempt = () => {
    const cluster = Scenario.withNode(1);
    const record = createJobRecord('j', 16, { spec: { options: optionsWith({ itemsPerPart: 16 }) } });
    const [attempt] = cluster.load(record).attempts;
    return { cluster, record, attempt: attempt! };
  };

  it('reloads the job if the store reports its end', () => {
    const { cluster, record, attempt } = oneAttempt();
    expect(cluster.finish(attempt, { outcome: 'jobEnded' }).loads).toEqual(['j']);
    cluster.load({ ...record, state: 'cancelled', finishedAt: 1 });
    expect(cluster.state.jobs.size).toBe(0);
  });

  const ref = { job: createJobRecord('j', 1).spec.job, generation: 1, part: formatPartId('map', 0, 16, 0), attempt: 1 };
  it.each<[string, Partial<AttemptFinished>]>([
    ['from another generation', { attempt: { ...ref, generation: 7 } }],
    ['from an unknown job', { attempt: { ...ref, job: createJobRecord('other', 1).spec.job } }],
    ['with an unknown number', { outcome: 'abandoned', attempt: { ...ref, attempt: 9 } }],
    ['from a finished part', { attempt: { ...ref, part: formatPartId('map', 3, 4, 1) } }],
  ])('ignores an attempt %s', (_what, report) => {
    const { cluster, attempt } = oneAttempt();
    const planned = cluster.finish(attempt, report);
    expect(mustSave(planned)).toBe(false);
    expect(planned.loads).toEqual([]);
    expect(planned.advances).toEqual([]);
    expect(cluster.listAttempts(parseNodeId('node-1'))).toHaveLength(1);
  });

  it('ignores a refusal by an unknown node, and of unknown attempts', () => {
    const { cluster, attempt } = oneAttempt();
    const { node, ...ref } = attempt;
    expect(
      cluster.do({ kind: 'attemptsRefused', node: parseNodeId('gone'), attempts: [ref], reason: 'x' }).ended,
    ).toEqual([]);
    expect(
      cluster.do({ kind: 'attemptsRefused', node, attempts: [{ ...ref, attempt: 5 }], reason: 'x' }).ended,
    ).toEqual([]);
  });

  it('ignores the reply to an advance of a removed job', () => {
    const { cluster, record } = oneAttempt();
    cluster.do({ kind: 'jobRemoved', job: record.spec.job });
    const job = record.spec.job;
    expect(cluster.do({ kind: 'advanced', job, outcome: 'advanced', parts: [] }).loads).toEqual([]);
    expect(cluster.do({ kind: 'jobsStale', jobs: [job] }).loads).toEqual(['j']);
  });

  it('removes a job after the advance to its end', () => {
    const cluster = new Scenario();
    const record = createJobRecord('j', 0);
    cluster.load(record);
    const ended = { ...record, state: 'succeeded' as const, finishedAt: 1 };
    cluster.do({ kind: 'advanced', job: record.spec.job, outcome: 'advanced', record: ended, parts: [] });
    expect(cluster.state.jobs.size).toBe(0);
  });

  it('treats the attempts of an ended job on a lost node as stopped', () => {
    const { cluster, record } = oneAttempt();
    cluster.do({ kind: 'jobRemoved', job: record.spec.job });
    expect(cluster.sendHeartbeat('node-2', 1, []).notes).toEqual([]);
    expect(cluster.do({ kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'dead' }).notes).toMatchObject([
      { job: 'j' },
    ]);
    expect(cluster.do({ kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'dead' }).notes).toEqual([]);
  });

  it('decides nothing for a job that is still being uploaded', () => {
    const planned = new Scenario().load(createJobRecord('j', 5, { state: 'submitted', sealed: false }));
    expect(mustSave(planned)).toBe(false);
    expect(planned.advances).toEqual([]);
  });
});

describe('the steps of a job', () => {
  /** Finishes all live attempts, and all attempts that start as a result. Skips parts whose ID starts with `skipped`. */
  const finishAll = (cluster: Scenario, skipped = 'none') => {
    let last = cluster.plans.at(-1)!;
    for (let round = 0; round < 100; round += 1) {
      const nodes = [...cluster.state.nodes.values()];
      const live = nodes.flatMap((node) => [...node.live.values()]).filter(({ ref }) => !ref.part.startsWith(skipped));
      if (live.length === 0) break;
      for (const { ref, node } of live) last = cluster.finish({ ...ref, node });
    }
    return last;
  };

  it('end with success when all items are committed', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 10, { spec: { options: optionsWith({ itemsPerPart: 10 }) } }));
    expect(finishAll(cluster).advances).toMatchObject([{ job: 'j', to: 'succeeded' }]);
  });

  it('end with success immediately if there are no items', () => {
    expect(new Scenario().load(createJobRecord('j', 0)).advances).toMatchObject([{ to: 'succeeded' }]);
  });

  it('reduce every bucket, then merge the results, then end with success', () => {
    const cluster = Scenario.withNode(8);
    const record = createJobRecord('j', 1, { spec: { functions: functions('map', 'reduce') } });
    cluster.load(record);
    const [advance] = finishAll(cluster).advances;
    expect(advance).toMatchObject({ to: 'gathering' });
    expect(advance?.parts.map(({ part }) => part)).toEqual(['reduce:0-1', 'reduce:1-2', 'reduce:2-3', 'reduce:3-4']);
    const gathering = { ...record, state: 'gathering' as const, cut: 1 };
    cluster.do({
      kind: 'advanced',
      job: record.spec.job,
      outcome: 'advanced',
      record: gathering,
      parts: advance!.parts,
    });
    expect(finishAll(cluster).advances).toMatchObject([{ to: 'succeeded' }]);
    expect(cluster.plans.flatMap((planned) => planned.parts.map(({ part }) => part))).toContain('gather:0-1');
  });

  it('continue from `gathering` under a new leader, which saves `gather` to learn whether it is done', () => {
    const cluster = new Scenario();
    const record = createJobRecord('j', 1, {
      cut: 1,
      state: 'gathering',
      spec: { functions: functions('map', 'gather') },
    });
    expect(cluster.load(record).parts).toMatchObject([{ part: 'gather:0-1' }]);
    cluster.do({ kind: 'jobsStale', jobs: [record.spec.job] });
    expect(cluster.load(record).advances).toMatchObject([{ to: 'succeeded' }]);
  });

  it('run `split` and `map` at the same time and wait for the last items', () => {
    const cluster = Scenario.withNode(4);
    const open = {
      state: 'splitting' as const,
      sealed: false,
      spec: { functions: functions('map', 'split'), input: { kind: 'split' as const } },
    };
    const [split] = cluster.load(createJobRecord('j', 0, open)).attempts;
    expect(split?.part).toBe('split:0-1');
    cluster.load(createJobRecord('j', 4, open));
    expect(finishAll(cluster, 'split').advances).toEqual([]);
    expect(cluster.finish(split!, { sealed: { items: 4 } }).advances).toMatchObject([{ to: 'succeeded' }]);
  });

  it('are reloaded if the store reports open parts', () => {
    const cluster = new Scenario();
    const record = createJobRecord('j', 0);
    cluster.load(record);
    const planned = cluster.do({ kind: 'advanced', job: record.spec.job, outcome: 'partsOpen', parts: [] });
    expect(planned.loads).toEqual(['j']);
  });
});

function optionsWith(overrides: object) {
  return { ...createJobRecord('x', 1).spec.options, ...overrides };
}
