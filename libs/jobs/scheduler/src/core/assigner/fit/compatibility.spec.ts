import { parseJobId, parseNodeId } from '@das/kernel';
import type { Plan } from '../plan.js';
import { nodeWaitMsMax } from '../config.js';
import { recheckAfterMs } from '../tracker/fit-transitions.js';
import { Scenario, createJobRecord, createHeartbeat, openPart } from '../../../testing/assigner.scenario.js';

type Attempt = Plan['attempts'][number];

const options = { priority: 1_000, retries: 2, tolerate: 0, buckets: 4, itemsPerPart: 1 };
const missingVenv = (node: string) => ({ code: 'VENV_UNAVAILABLE', message: `no /v on ${node}`, hint: 'make it' });
const refusal = (node: string) => ({
  outcome: 'abandoned' as const,
  reason: 'no /v',
  incompatible: missingVenv(node),
});
/** If the parts of a job take this long, the assigner queues no part behind a running one. */
const slow = { busyMs: 1_000 };
const toRef = ({ job, generation, part, attempt }: Attempt) => ({ job, generation, part, attempt });

describe('a job that some nodes cannot run', () => {
  let cluster: Scenario;
  beforeEach(() => {
    cluster = new Scenario();
    cluster.wait(5_000);
  });
  const load = (items = 100, id = 'j', priority = options.priority) =>
    cluster.load(createJobRecord(id, items, { spec: { options: { ...options, priority } } }));

  it('runs on the other nodes, and is not assigned to the incompatible nodes again', () => {
    cluster.sendHeartbeat('node-1', 2);
    const [first, second] = load().attempts;
    cluster.sendHeartbeat('node-2', 2);
    const planned = cluster.finish(first!, refusal('node-1'));
    expect({ notes: planned.notes, attempts: planned.attempts }).toMatchObject({
      notes: [{ message: '[node-1] cannot run this job: no /v on node-1' }],
      attempts: [],
    });
    expect(cluster.finish(second!, refusal('node-1')).notes).toEqual([]);
    for (let round = 0; round < 5; round += 1) {
      const [running] = cluster.plans.flatMap(({ attempts }) => attempts).slice(-1);
      expect(cluster.finish(running!, { busyMs: 1_000 }).attempts).toMatchObject([{ node: 'node-2' }]);
    }
  });

  it('leaves the slots that it cannot use to other jobs', () => {
    cluster.sendHeartbeat('node-1', 1);
    const [first] = load().attempts;
    cluster.sendHeartbeat('node-2', 1);
    cluster.finish(first!, refusal('node-1'));
    expect(load(10, 'other', 1).attempts).toMatchObject([{ job: 'other', node: 'node-1' }]);
  });

  it('fails with the reasons of all nodes if no node can run it, regardless of the limit on returns', () => {
    cluster.sendHeartbeat('node-1', 1);
    cluster.sendHeartbeat('node-2', 1);
    const [first, second] = load().attempts;
    expect(cluster.finish(first!, refusal(first!.node)).advances).toEqual([]);
    expect(cluster.finish(second!, refusal(second!.node)).advances).toMatchObject([
      {
        to: 'failed',
        failure: {
          code: 'VENV_UNAVAILABLE',
          hint: 'make it',
          message: 'no node can run this job: node-1: no /v on node-1; node-2: no /v on node-2',
        },
      },
    ]);
  });

  it('waits until all nodes had time to send a heartbeat to the new leader', () => {
    cluster = new Scenario();
    cluster.sendHeartbeat('node-1', 1);
    const [early] = load().attempts;
    expect(cluster.finish(early!, refusal('node-1')).advances).toEqual([]);
    expect(cluster.sendHeartbeat('node-2', 1).attempts).toMatchObject([{ node: 'node-2' }]);
  });

  it('is assigned to an incompatible node again after the node restarts', () => {
    cluster.sendHeartbeat('node-1', 1);
    const [first] = load().attempts;
    cluster.sendHeartbeat('node-2', 1);
    cluster.finish(first!, refusal('node-1'));
    expect(cluster.sendHeartbeat('node-1', 1).attempts).toEqual([]);
    const restarted = cluster.do({
      kind: 'heartbeat',
      heartbeat: { ...createHeartbeat(parseNodeId('node-1'), 1, []), epoch: 'e2' },
    });
    expect(restarted.attempts).toMatchObject([{ node: 'node-1' }]);
  });

  it('keeps the incompatible nodes when it is reloaded', () => {
    cluster.sendHeartbeat('node-1', 1);
    const [first] = load().attempts;
    cluster.sendHeartbeat('node-2', 1);
    cluster.finish(first!, refusal('node-1'));
    cluster.do({ kind: 'jobsStale', jobs: [first!.job] });
    load();
    expect(cluster.plans.slice(-1)[0]?.attempts.filter(({ node }) => node === 'node-1')).toEqual([]);
  });
});

describe('a job that no available node can run', () => {
  let cluster: Scenario;
  beforeEach(() => {
    cluster = new Scenario();
    cluster.wait(5_000);
  });
  const record = (overrides: Parameters<typeof createJobRecord>[2] = {}) =>
    createJobRecord('j', 100, { ...overrides, spec: { options, ...overrides.spec } });
  const lose = (node: string) => cluster.do({ kind: 'nodeLost', node: parseNodeId(node), reason: 'dead' });
  const failed = [{ to: 'failed', failure: { code: 'VENV_UNAVAILABLE' } }];
  /** Assigns the job to `node`, which then rejects the job. If `other` is given, the node `other` runs another part of the job. */
  const rejectJob = (node: string, other?: string) => {
    cluster.sendHeartbeat(node, 1);
    const [first] = cluster.load(record()).attempts;
    const [running] = other === undefined ? [] : cluster.sendHeartbeat(other, 1).attempts;
    return { running: running!, planned: cluster.finish(first!, refusal(node)) };
  };

  it('waits for an unavailable node, and reports this once', () => {
    rejectJob('node-1', 'node-2');
    const message =
      'no node can run this job now. It waits up to 5 minutes for a suitable node (unavailable: node-2). node-1: no /v on node-1';
    const { advances, notes } = lose('node-2');
    expect({ advances, notes }).toMatchObject({ advances: [], notes: [{}, { job: 'j', message }] });
    const later = cluster.wait(recheckAfterMs - 1).sendHeartbeat('node-1', 1);
    expect({ advances: later.advances, notes: later.notes }).toEqual({ advances: [], notes: [] });
    cluster.do({ kind: 'jobsStale', jobs: [parseJobId('j')] });
    expect(cluster.load(record()).notes).toEqual([]);
    expect(cluster.sendHeartbeat('node-2', 1).attempts).toMatchObject([{ node: 'node-2' }]);
    expect(lose('node-2').notes.map((note) => note.message)).toContain(message);
  });

  it('fails when that node has been unavailable for too long, even if its loss is reported repeatedly', () => {
    rejectJob('node-1', 'node-2');
    cluster.wait(1_000);
    lose('node-2');
    cluster.wait(1_000);
    lose('node-2');
    const [last] = cluster.wait(nodeWaitMsMax - 1_001).sendHeartbeat('node-1', 1).attempts;
    expect(cluster.finish(last!, refusal('node-1')).advances).toEqual([]);
    expect(cluster.wait(1).sendHeartbeat('node-1', 1).advances).toMatchObject(failed);
  });

  it('fails immediately if the unavailable nodes rejected it too, or were lost long ago', () => {
    const { running } = rejectJob('node-1', 'node-2');
    cluster.finish(running, refusal('node-2'));
    expect(cluster.plans.at(-1)?.advances).toMatchObject(failed);

    cluster = new Scenario();
    cluster.wait(5_000);
    lose('node-3');
    cluster.wait(nodeWaitMsMax);
    expect(rejectJob('node-1').planned.advances).toMatchObject(failed);

    cluster = new Scenario();
    cluster.wait(5_000);
    const second = rejectJob('node-1', 'node-2').running;
    cluster.sendHeartbeat('node-3', 1);
    cluster.finish(second, refusal('node-2'));
    lose('node-2');
    const [third] = cluster.plans.flatMap(({ attempts }) => attempts).slice(-1);
    expect(cluster.finish(third!, refusal('node-3')).advances).toMatchObject(failed);
  });

  it('waits for 5 minutes after its last run if the node that ran the job now rejects it', () => {
    const { running } = rejectJob('node-1', 'node-2');
    const [next] = cluster.finish(running, slow).attempts;
    cluster.wait(1_000);
    cluster.sendHeartbeat('node-2', 1, [{ ...toRef(next!), phase: 'running', items: 0, runningMs: 900 }]);
    cluster.wait(nodeWaitMsMax - 1);
    const rejected = cluster.finish(next!, refusal('node-2'));
    expect({ advances: rejected.advances, notes: rejected.notes }).toMatchObject({
      advances: [],
      notes: [{}, { message: expect.stringContaining('waits up to 5 minutes for a suitable node. node-1: ') }],
    });
    // One minute after node-1 rejected the job, the leader sends node-1 one attempt, to test whether node-1 still rejects the job.
    const [trial] = rejected.attempts;
    cluster.wait(1);
    expect(cluster.finish(trial!, refusal('node-1')).advances).toMatchObject(failed);
  });

  const functions = { ...createJobRecord('j', 1).spec.functions, split: true };
  it('fails immediately if its input was never split', () => {
    cluster.sendHeartbeat('node-1', 1);
    const unsplit = record({ state: 'splitting', items: 0, sealed: false, spec: { functions } });
    cluster.load(unsplit);
    const [split] = cluster.plans.at(-1)!.attempts;
    expect(cluster.finish(split!, refusal('node-1')).advances).toMatchObject(failed);
  });

  it.each([
    ['has committed items', record(), { committed: 1 }],
    ['was split', record({ spec: { functions } }), {}],
    ['has finished its map parts', record({ state: 'gathering' }), {}],
  ])('waits under a new leader if it %s', (_, found, counts) => {
    cluster.sendHeartbeat('node-1', 1);
    const parts = found.state === 'gathering' ? [openPart('gather', 0, 1)] : [];
    const [first] = cluster.load(found, counts, parts).attempts;
    expect(cluster.finish(first!, refusal('node-1')).advances).toEqual([]);
    cluster.do({ kind: 'jobsStale', jobs: [first!.job] });
    cluster.wait(nodeWaitMsMax / 2);
    const [trial] = cluster.load(found, counts, parts).attempts;
    expect(cluster.finish(trial!, refusal('node-1')).advances).toEqual([]);
    expect(cluster.wait(nodeWaitMsMax / 2).sendHeartbeat('node-1', 1).advances).toMatchObject(failed);
  });
});

describe('a node that rejected a job and has older parts of it', () => {
  it('receives one trial attempt, even if it rejects the older parts during the trial', () => {
    const cluster = new Scenario();
    cluster.wait(5_000).sendHeartbeat('node-1', 2);
    const [first, older] = cluster.load(createJobRecord('j', 100, { spec: { options } })).attempts;
    cluster.sendHeartbeat('node-2', 1);
    cluster.finish(first!, refusal('node-1'));
    expect(cluster.wait(recheckAfterMs).sendHeartbeat('node-1', 2).attempts).toHaveLength(1);
    cluster.finish(older!, refusal('node-1'));
    expect(cluster.wait(recheckAfterMs).sendHeartbeat('node-1', 2).attempts).toEqual([]);
  });
});

describe('a node that rejected a job', () => {
  let cluster: Scenario;
  let running: Attempt;
  /** node-1 rejected the job one minute ago, and node-2 runs the job. */
  beforeEach(() => {
    cluster = new Scenario();
    cluster.wait(5_000);
    cluster.sendHeartbeat('node-1', 4);
    const [first, ...others] = cluster.load(createJobRecord('j', 100, { spec: { options } })).attempts;
    [running] = cluster.sendHeartbeat('node-2', 1).attempts as [Attempt];
    for (const each of [first!, ...others]) cluster.finish(each, refusal('node-1'));
    expect(cluster.wait(recheckAfterMs - 1).sendHeartbeat('node-1', 4).attempts).toEqual([]);
    cluster.wait(1);
  });

  it('receives one trial attempt after a minute, while the other parts continue elsewhere', () => {
    const [trial, ...more] = cluster.sendHeartbeat('node-1', 4).attempts;
    expect({ trial, more }).toMatchObject({ trial: { node: 'node-1' }, more: [] });
    expect(cluster.finish(running, slow).attempts).toMatchObject([{ node: 'node-2' }]);
    expect(cluster.wait(recheckAfterMs).sendHeartbeat('node-1', 4).attempts).toEqual([]);
    const rejected = cluster.finish(trial!, refusal('node-1'));
    expect({ notes: rejected.notes, attempts: rejected.attempts }).toEqual({ notes: [], attempts: [] });
    expect(cluster.wait(recheckAfterMs - 1).sendHeartbeat('node-1', 4).attempts).toEqual([]);
    expect(cluster.wait(1).sendHeartbeat('node-1', 4).attempts).toMatchObject([{ node: 'node-1' }]);
  });

  it('can use all its slots again when the trial attempt runs', () => {
    const [trial] = cluster.sendHeartbeat('node-1', 4).attempts;
    const held = { ...toRef(trial!), items: 0 };
    expect(cluster.sendHeartbeat('node-1', 4, [{ ...held, phase: 'queued', runningMs: 0 }]).attempts).toEqual([]);
    expect(cluster.sendHeartbeat('node-1', 4, [{ ...held, phase: 'running', runningMs: 1 }]).attempts).toHaveLength(3);
  });

  it('can use all its slots when the trial attempt is committed, but not when an earlier attempt is committed', () => {
    const [trial] = cluster.sendHeartbeat('node-1', 4).attempts;
    cluster.finish(trial!, refusal('node-1'));
    cluster.wait(recheckAfterMs);
    const [again] = cluster.sendHeartbeat('node-1', 4).attempts;
    cluster.finish(again!, slow);
    const assigned = cluster.plans.at(-1)!.attempts.filter(({ node }) => node === 'node-1');
    expect(assigned).toHaveLength(4);
    cluster.finish(assigned[0]!, refusal('node-1'));
    expect(cluster.finish(assigned[1]!, slow).attempts).toEqual([]);
  });

  it('gets no earlier trial if it returns the part for another reason', () => {
    const [trial] = cluster.wait(1).sendHeartbeat('node-1', 4).attempts;
    expect(cluster.finish(trial!, { outcome: 'abandoned' }).attempts).toEqual([]);
    expect(cluster.wait(recheckAfterMs - 1).sendHeartbeat('node-1', 4).attempts).toEqual([]);
    expect(cluster.wait(1).sendHeartbeat('node-1', 4).attempts).toHaveLength(1);
  });

  it('gets no trial while a compatible node has a free slot', () => {
    expect(cluster.sendHeartbeat('node-2', 2).attempts.map(({ node }) => node)).toEqual(['node-2', 'node-1']);
  });

  it('is not preferred as the contact node while another node can run the step', () => {
    cluster.do({ kind: 'jobsStale', jobs: [running.job] });
    cluster.sendHeartbeat('node-2', 1);
    const gathering = createJobRecord('j', 100, { state: 'gathering', cut: 100, spec: { options } });
    expect(cluster.load(gathering, {}, [openPart('gather', 0, 1)]).attempts).toMatchObject([{ node: 'node-2' }]);
  });

  it('can cause the failure of the job only after the trial attempt has ended', () => {
    const [trial] = cluster.sendHeartbeat('node-1', 4).attempts;
    cluster.do({ kind: 'nodeLost', node: parseNodeId('node-2'), reason: 'dead' });
    expect(cluster.wait(nodeWaitMsMax).sendHeartbeat('node-1', 4).advances).toEqual([]);
    expect(cluster.finish(trial!, refusal('node-1')).advances).toMatchObject([{ to: 'failed' }]);
  });
});
