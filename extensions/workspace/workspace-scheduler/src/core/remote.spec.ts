import {
  type AttemptFinished,
  type ExecutorHeartbeat,
  type Failure,
  type JobRecord,
  type JobSpec,
  type NodeAttempt,
  backlogMsMin,
  limits,
} from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { listWaiting } from '@das/scheduler';
import { type Plan, nodeWaitMsMax } from '@das/scheduler/core';
import { createHeartbeat, createJobRecord, noFunctions, openPart } from '@das/scheduler/testing';
import { Scenario } from '../testing/index.js';

const options = { priority: 100, retries: 2, tolerate: 0, buckets: 1, itemsPerPart: 1 };
const needed = { code: 'REMOTE_NEEDED', message: 'no manifest' };
const failed = { code: 'REMOTE_FAILED', item: 6, message: 'SIGILL: illegal instruction' };
const away = { code: 'FILES_UNAVAILABLE', message: 'no answer' };
const sentHome = { code: 'REMOTE_REFUSED', message: 'an item reads ~/.rc', hint: 'Add --include ~/.rc' };
const refused = { code: 'WORKSPACE_UNAVAILABLE', message: 'an item reads ~/.rc', hint: 'Add --include ~/.rc' };

let cluster: Scenario;
let slots: Record<string, number>;
beforeEach(() => {
  cluster = new Scenario().wait(5_000);
  slots = {};
});

function createRecord(items = 100, spec: Partial<JobSpec> = {}): JobRecord {
  const workspace = { id: 'a'.repeat(64), ownNodes: [parseNodeId('own')], mayRunRemotely: true };
  return createJobRecord('j', items, { spec: { options, workspace, ...spec } });
}
function report(name: string, more: Partial<ExecutorHeartbeat> = {}): Plan {
  const node = parseNodeId(name);
  const heartbeat = createHeartbeat(node, slots[name] ?? 1, cluster.listAttempts(node));
  return cluster.do({ kind: 'heartbeat', heartbeat: { ...heartbeat, newOptions: ['hosts'], ...more } });
}
const reportAs = (name: string, more: Partial<NodeAttempt>): Plan =>
  report(name, { attempts: cluster.listAttempts(parseNodeId(name)).map((attempt) => ({ ...attempt, ...more })) });
const listLive = (name: string) =>
  [...(cluster.state.nodes.get(parseNodeId(name))?.live.values() ?? [])].map(({ ref, node }) => ({ ...ref, node }));
const commit = (name: string, more: Partial<AttemptFinished> = {}): Plan =>
  cluster.finish(listLive(name)[0]!, { busyMs: 60_000, isRemote: name !== 'own', ...more });
const giveBack = (name: string, incompatible: Failure, more: Partial<AttemptFinished> = {}): Plan =>
  cluster.finish(listLive(name)[0]!, { outcome: 'abandoned', incompatible, ...more });
const lose = (name: string): Plan => cluster.do({ kind: 'hostReported', node: parseNodeId(name), state: 'died' });
/** Returns the assignments of a plan, such as `lab map:1-2 trial`. */
const listSent = ({ sends }: Plan): string[] =>
  sends.flatMap(({ node, assignments }) =>
    assignments.map(({ part, remoteUse }) => `${node} ${part} ${remoteUse ?? 'plain'}`),
  );
const listNotes = (): string[] => cluster.plans.flatMap(({ notes }) => notes.map(({ message }) => message));
const findSaved = (name: string) => cluster.plans.flatMap(({ fits }) => fits).findLast(({ node }) => node === name);
const listCauses = (name = 'lab'): string[] =>
  (findSaved(name)?.causes ?? []).map(({ kind, message }) => `${kind}: ${message}`);
const findFailure = () => cluster.plans.flatMap(({ advances }) => advances)[0]?.failure;
const findWaiting = () => listWaiting(cluster.state, cluster.now, 0)[0]?.waiting;

/** Starts a job. All nodes but `own` return their first parts. */
function start(nodes: Record<string, number>, record = createRecord()): void {
  slots = nodes;
  for (const name of Object.keys(nodes)) report(name);
  cluster.load(record);
  for (const name of Object.keys(nodes).filter((one) => one !== 'own'))
    for (const _ of listLive(name)) giveBack(name, needed, { unstarted: true });
}
const waitForRemoteNodes = (): Plan => (cluster.wait(backlogMsMin), report('own'));
/** `own` runs item 0, and `lab` runs item 1 on trial, after it has committed item 2. */
function startTrial(record = createRecord()): void {
  start({ own: 1, lab: 1 }, record);
  waitForRemoteNodes();
  commit('lab');
}

describe('a part that may have begun locally', () => {
  const command = { run: 'words', words: ['x'], perItem: true, items: 'text', results: 'text' } as const;

  it('waits for the node of the submitter that a new leader has only known as lost', () => {
    const open = openPart('map', 0, 1, { lastAttempt: 1, live: [{ attempt: 1, node: parseNodeId('own') }] });
    lose('own');
    report('lab');
    cluster.load({ ...createRecord(2, { command }), cut: 1 }, {}, [open]);
    giveBack('lab', needed, { unstarted: true });
    expect(cluster.plans.flatMap(listSent).filter((sent) => sent.endsWith('final'))).toEqual([]);
  });

  it.each([
    ['waits', { command }, []],
    ['of functions does not wait', {}, ['lab map:0-1 final']],
  ])('%s for a lost node that shares the files', (_, spec, sent) => {
    const record = createRecord(2, spec);
    slots = { nfs: 1, lab: 1 };
    for (const name of Object.keys(slots)) report(name);
    cluster.load({ ...record, spec: { ...record.spec, workspace: { ...record.spec.workspace!, ownNodes: [] } } });
    giveBack('lab', needed, { unstarted: true });
    cluster.wait(backlogMsMin);
    reportAs('nfs', { runningMs: 1 });
    commit('lab');
    expect(listSent(lose('nfs'))).toEqual(sent);
  });
});

describe('a node that needs remote execution', () => {
  it('gets parts on trial when its first item shows that the job is long, without a note, although it has returned several', () => {
    start({ own: 1, lab: 3 });
    cluster.wait(100);
    expect(listSent(report('lab'))).toEqual([]);
    cluster.wait(100);
    expect(listSent(report('lab'))).toEqual(['lab map:4-5 trial', 'lab map:5-6 trial', 'lab map:6-7 trial']);
    expect(listNotes()).toEqual([]);
    expect(listSent(commit('lab'))).toEqual(['lab map:1-2 trial']);
  });

  it('gets no part if the items have stopped waiting in between', () => {
    start({ own: 1, lab: 1 }, createRecord(2));
    commit('own', { busyMs: 10 });
    cluster.wait(backlogMsMin);
    expect(listSent(cluster.load(createRecord(3)))).toEqual([]);
    expect(listSent(waitForRemoteNodes())).toEqual(['lab map:2-3 trial']);
  });

  it('passes its part to the node of the submitter, and not to the next foreign node', () => {
    slots = { own: 2 };
    for (const name of ['own', 'lab', 'lab-2']) report(name);
    cluster.load(createRecord(2));
    expect(listSent(giveBack('lab', needed))).toEqual(['own map:1-2 plain']);
  });

  it.each([
    ['has no slots', () => report('own', { slots: 0 })],
    ['is drained', () => report('own', { drained: true })],
    ['is down', () => undefined],
  ])('runs the job at once if the own node %s', (_, prepare) => {
    prepare();
    start({ lab: 1 });
    expect(listSent(cluster.plans.at(-1)!)).toEqual(['lab map:0-1 final']);
  });

  it('waits for the first heartbeat of the own node under a new leader', () => {
    cluster = new Scenario();
    start({ lab: 1 });
    expect(listLive('lab')).toEqual([]);
    cluster.wait(2_000);
    expect(listSent(report('lab'))).toEqual(['lab map:0-1 final']);
  });

  it('gets a part without `remoteUse` after its restart', () => {
    startTrial();
    lose('lab');
    expect(listSent(report('lab', { epoch: 'e2' }))).toEqual(['lab map:1-2 plain']);
  });

  it('begins with one item, which does not change the estimate', () => {
    start({ own: 1, lab: 1 }, createRecord(1_000, { options: { ...options, itemsPerPart: undefined } }));
    expect(listSent(waitForRemoteNodes())).toEqual(['lab map:3-4 trial']);
    reportAs('lab', { items: 1, runningMs: 20_000, itemMs: 20_000 });
    const job = cluster.state.jobs.get(createRecord().spec.job)!;
    expect(job.progress.slowAttempts.size).toBe(0);
    commit('lab');
    expect(job.times.msPerItem).toBeUndefined();
    commit('lab', { items: 10, busyMs: 50 });
    expect(job.times.msPerItem).toBe(5);
  });

  it('gets no speculative attempt, and neither do its parts', () => {
    start({ own: 1, lab: 2 }, createRecord(4, { options: { ...options, speculativeAttempts: true } }));
    waitForRemoteNodes();
    commit('lab', { busyMs: 10 });
    commit('lab', { busyMs: 10 });
    commit('own', { busyMs: 10 });
    expect(listLive('lab')).toHaveLength(1);
    expect(listSent(reportAs('lab', { itemMs: 600_000 }))).toEqual([]);
  });

  it('passes a final part with a conflict to the node of the submitter, if that has arrived since', () => {
    start({ lab: 1 }, createRecord(1, { workspace: { id: 'a'.repeat(64), ownNodes: [], mayRunRemotely: true } }));
    report('own');
    expect(listSent(giveBack('lab', sentHome))).toEqual(['own map:0-1 plain']);
  });

  it('repeats a final part with a conflict at once, but only a few times', () => {
    start({ lab: 1 }, createRecord(1));
    for (let attempt = 2; attempt < limits.conflictAttemptsMax; attempt++)
      expect(listSent(giveBack('lab', sentHome))).toEqual(['lab map:0-1 final']);
    for (let returns = 0; returns < cluster.state.config.returnsMax; returns++) giveBack('lab', sentHome);
    expect(findFailure()).toMatchObject({ code: 'PART_RETURNED' });
  });

  it.each([needed, failed])('cannot return a final part with $code without end', (reason) => {
    start({ lab: 1 }, createRecord(1));
    for (let returns = 0; returns < cluster.state.config.returnsMax; returns++) giveBack('lab', reason);
    expect(findFailure()).toMatchObject({ code: 'PART_RETURNED' });
  });
});

describe('work that stays local', () => {
  it('includes retries, which do not block the other items', () => {
    startTrial();
    const retries = [0, 50].map((item) => openPart('map', item, item + 1, { tries: 1 }));
    expect(listSent(commit('own', { children: retries }))).toEqual(['own map:0-1~1 plain']);
    expect(listSent(commit('lab'))).toEqual(['lab map:3-4 trial']);
  });

  it('includes steps, until no node is local', () => {
    startTrial(createRecord(3, { functions: { ...noFunctions, map: true, gather: true } }));
    commit('lab');
    commit('own');
    cluster.load(createJobRecord('other', 1, { spec: { options: { ...options, placement: { name: ['own'] } } } }));
    const { job, parts } = cluster.plans.flatMap(({ advances }) => advances)[0]!;
    const record = { ...cluster.state.jobs.get(job)!.record, state: 'gathering' as const };
    expect(listSent(cluster.do({ kind: 'advanced', job, outcome: 'advanced', record, parts }))).toEqual([]);
    expect(listSent(waitForRemoteNodes())).toEqual([]);
    expect(listSent(lose('own'))).toEqual(['lab gather:0-1 final']);
  });

  it('includes the parts of a lost node, also after a reload', () => {
    startTrial(createRecord(4));
    report('nfs');
    expect(lose('own').ended).toMatchObject([{ part: 'map:0-1', pin: {} }]);
    cluster.do({ kind: 'jobsStale', jobs: [createRecord().spec.job] });
    const live = [{ attempt: 1, node: parseNodeId('nfs') }];
    const parts = [openPart('map', 0, 1, { lastAttempt: 1, pin: {} }), openPart('map', 3, 4, { lastAttempt: 1, live })];
    cluster.load({ ...createRecord(4), cut: 4 }, {}, parts);
    cluster.wait(60_000);
    expect(listSent(report('lab'))).toEqual([]);
    expect(listSent(lose('nfs'))).toEqual(['lab map:0-1 final']);
  });

  it('includes the parts that an earlier leader has started', () => {
    for (const name of ['own', 'lab']) report(name);
    const parts = [0, 1].map((item) => openPart('map', item, item + 1, { lastAttempt: 1, pin: {} }));
    cluster.load({ ...createRecord(2), cut: 2 }, {}, parts);
    giveBack('lab', needed);
    expect(listSent(waitForRemoteNodes())).toEqual([]);
  });
});

describe('a command that runs once', () => {
  const createCommand = (placement?: { name: string[] }): JobRecord =>
    createRecord(1, { command: { once: true } as JobSpec['command'], options: { ...options, placement } });

  it('runs remotely if it names the node', () => {
    start({ lab: 1, own: 1 }, createCommand({ name: ['lab'] }));
    expect(listSent(cluster.plans.at(-1)!)).toEqual(['lab map:0-1 final']);
  });

  it('does not otherwise', () => {
    report('own', { slots: 0 });
    start({ lab: 1 }, createCommand());
    expect(findFailure()?.message).toContain('only if --node names the node');
  });
});

describe('a failure on trial', () => {
  const note = 'refused: item 7 failed there, but succeeded on your machine: SIGILL: illegal instruction';
  beforeEach(() => {
    startTrial();
    giveBack('lab', failed);
  });

  it('runs locally without a retry, and the node stays if it succeeds', () => {
    expect(listLive('lab')).toEqual([]);
    expect(listSent(commit('own'))).toEqual(['own map:1-2 plain']);
    commit('own');
    expect(listCauses()).toEqual([note]);
    expect(listLive('lab')).toHaveLength(1);
  });

  it('makes the node leave for good if three such items in a row succeed locally', () => {
    for (let round = 0; round < 3; round += 1) {
      if (round > 0) giveBack('lab', failed);
      commit('own');
      commit('own');
    }
    expect(listCauses()).toEqual([note]);
    expect(cluster.plans.at(-1)?.fits).toMatchObject([{ node: 'lab', fit: { kind: 'left' } }]);
    cluster.wait(nodeWaitMsMax);
    expect(listSent(report('lab', { epoch: 'e2' }))).toEqual([]);
  });

  it.each([
    ['finally', { failed: [{ code: 'SCRIPT_ERROR', message: 'no' }] }],
    ['with a retry', { children: [openPart('map', 1, 2, { tries: 1 })] }],
  ])('keeps the node if the item also fails locally %s', (_, outcome) => {
    commit('own');
    commit('own', outcome);
    expect(listLive('lab')).toHaveLength(1);
    commit('own');
    expect(listNotes()).toEqual([]);
  });

  it('runs on the remote node again if no node is local', () => {
    report('own', { slots: 0 });
    expect(listSent(lose('own'))).toEqual(['lab map:0-1 final']);
    expect(listSent(commit('lab'))).toEqual(['lab map:1-2 final']);
    expect(commit('lab').notes).toEqual([]);
  });
});

describe('a refusal on a remote node', () => {
  it('removes the node, and keeps the refused part from other remote nodes', () => {
    start({ own: 1, lab: 2, 'lab-2': 1 });
    waitForRemoteNodes();
    const [first] = listLive('lab');
    giveBack('lab', refused);
    expect(findSaved('lab')?.causes).toMatchObject([{ message: refused.message, hint: refused.hint }]);
    const later = Array.from({ length: 6 }, () => listSent(commit('lab-2'))).flat();
    expect(later).toContainEqual(expect.stringMatching(/^lab-2 .* trial$/));
    expect(later).not.toContain(`lab-2 ${first!.part} trial`);
  });

  it('lets a part commit whose files have returned', () => {
    start({ own: 1, lab: 2 });
    waitForRemoteNodes();
    giveBack('lab', refused);
    expect(listLive('lab')).toHaveLength(1);
    giveBack('lab', away);
    expect(listCauses()).toHaveLength(1);
  });

  it('fails the job with its text and hint if no node is left', () => {
    report('own', { slots: 0 });
    start({ lab: 1 });
    commit('lab');
    giveBack('lab', refused);
    const message = 'no node can run items in your environment: lab left the job, because an item reads ~/.rc';
    expect(findFailure()).toEqual({ ...refused, message, hint: '[lab] Add --include ~/.rc' });
  });

  it('has no note with many nodes', () => {
    const names = Array.from({ length: 15 }, (_, index) => `lab-${index}`);
    start(Object.fromEntries(names.map((name) => [name, 1])));
    for (const name of names) giveBack(name, refused);
    expect(listNotes().filter((note) => note.includes('left the job'))).toEqual([]);
  });

  it('lets the job wait if its own node is down', () => {
    start({ lab: 1 });
    giveBack('lab', refused);
    expect(findFailure()).toBeUndefined();
    expect(findWaiting()?.text).toBe('The node on your machine (own) is down. Start it there with das up or das join.');
  });
});

describe('an exit code without standard error', () => {
  const quietExit = { item: 6, exitCode: 1 };
  const localFailure = { failed: [{ code: 'SCRIPT_ERROR', message: 'no' }] };

  it.each([
    ['counts on the remote node after three confirmations', quietExit, [1]],
    ['is not confirmed by another code', { ...quietExit, exitCode: 2 }, undefined],
    ['is not confirmed by another item', { ...quietExit, item: 5 }, undefined],
  ])('%s', (_, exit, expected) => {
    startTrial(createRecord(100, { options: { ...options, tolerate: 100 } }));
    const codes = Array.from({ length: 3 }, () => {
      giveBack('lab', failed, { quietExit });
      commit('own');
      const { sends } = commit('own', { ...localFailure, quietExit: exit });
      return sends.find(({ node }) => node === 'lab')!.assignments[0]!.confirmedCodes;
    });
    expect(codes).toEqual([undefined, undefined, expected]);
  });
});

describe('a part that falls back', () => {
  const sendHome = (): Plan => (cluster.wait(1), giveBack('lab', sentHome));

  it('runs locally, and the node gets the next one', () => {
    startTrial();
    expect(listSent(sendHome())).toEqual(['lab map:3-4 trial']);
    expect(listSent(commit('own'))).toEqual(['own map:1-2 plain']);
    expect(listNotes()).toEqual([]);
  });

  it('makes the node leave only as the third one in a row', () => {
    startTrial();
    for (const step of [sendHome, sendHome, () => commit('lab'), sendHome, sendHome]) step();
    expect(findSaved('lab')?.fit.kind).toBe('warmRemote');
    expect(sendHome().fits).toMatchObject([{ fit: { kind: 'left' } }]);
    expect(listLive('lab')).toEqual([]);
  });

  it('is no strike if it has started before the previous strike', () => {
    start({ own: 1, lab: 8 });
    waitForRemoteNodes();
    for (let part = 0; part < 8; part += 1) sendHome();
    expect(listNotes()).toEqual([]);
    expect(listLive('lab').length).toBe(8);
  });
});

describe('a file service that is unavailable', () => {
  const text = 'the machine that has submitted the job sends no files. On that machine, run: das job resume j';

  it('lets the job wait without a limit, with one note, and one part tests the service', () => {
    start({ lab: 2 }, createRecord(2));
    giveBack('lab', away);
    for (let round = 0; round < 2 * cluster.state.config.returnsMax; round++) {
      giveBack('lab', away);
      expect(listLive('lab')).toEqual([]);
      expect(findWaiting()).toEqual({ code: 'files', text });
      cluster.wait(nodeWaitMsMax);
      expect(listSent(report('lab'))).toHaveLength(1);
      reportAs('lab', { runningMs: 60_500 });
      expect(findWaiting()).toEqual({ code: 'files', text });
    }
    expect(listNotes()).toEqual([text]);
    expect(findFailure()).toBeUndefined();
    commit('lab');
    expect(listLive('lab').length).toBe(1);
    expect(findWaiting()).toBeUndefined();
  });

  it('is not the reason to wait while a node is local', () => {
    startTrial();
    giveBack('lab', away);
    expect(listNotes()).toEqual([text]);
    expect(findWaiting()?.code).toBe('slots');
  });
});

describe('a job whose client is absent', () => {
  const absent = { code: 'CLIENT_ABSENT', message: 'no contact' };
  const text = 'It starts no item without contact to its client. If that has ended, run das retry j on its machine.';

  it('waits without a limit and without a note, and continues when the client is back', () => {
    start({ own: 2 }, createRecord(3));
    giveBack('own', absent);
    for (let round = 0; round < 2 * cluster.state.config.returnsMax; round++) {
      giveBack('own', absent);
      expect(listLive('own')).toEqual([]);
      expect(findWaiting()).toEqual({ code: 'client', text });
      cluster.wait(3_000);
      expect(listSent(report('own'))).toHaveLength(1);
    }
    expect(listNotes()).toEqual([]);
    expect(findFailure()).toBeUndefined();
    commit('own');
    expect(listLive('own').length).toBe(2);
    expect(findWaiting()).toBeUndefined();
  });
});

describe('a job with -j1 whose local node is busy', () => {
  beforeEach(() => {
    slots = { own: 1, lab: 1 };
    report('own');
    cluster.load(createJobRecord('other', 1, { spec: { options } }));
    report('lab');
    cluster.load(createRecord(3, { options: { ...options, concurrency: 1 } }));
    giveBack('lab', needed, { unstarted: true });
    cluster.wait(2_000);
    for (const name of ['own', 'lab']) report(name);
  });

  it('gives a remote node its first item', () => expect(listLive('lab')).toMatchObject([{ part: 'map:0-1' }]));

  it('gives a remote node no later item while an earlier one must run locally', () => {
    giveBack('lab', sentHome);
    cluster.wait(2_000);
    for (const name of ['own', 'lab']) report(name);
    expect(listLive('lab')).toEqual([]);
  });
});

describe('the leader records', () => {
  it('each refusal once, and a clash even after many others', () => {
    startTrial();
    for (const topic of 'aabcdefg') {
      giveBack(
        'lab',
        { ...sentHome, message: topic },
        { refusal: { kind: topic === 'g' ? 'clash' : 'refused', topic } },
      );
      commit('lab');
    }
    expect(listCauses()).toEqual([...Array.from('abcde', (topic) => `refused: ${topic}`), 'clash: g']);
  });

  it('the longest texts that a node can send, and then plans on', () => {
    startTrial();
    for (let at = 0; at < 10; at += 1) {
      const text = `${at}`.padEnd(600, '\u0001');
      giveBack(
        'lab',
        { ...sentHome, message: text, hint: text },
        { refusal: { kind: at % 2 ? 'clash' : 'refused', topic: text } },
      );
      commit('lab');
    }
    expect(listCauses().length).toBe(10);
    expect(cluster.state.outbox.isPlanFull).toBe(false);
  });

  it('that a remote node has waited for its turn to fetch', () => {
    start({ own: 1, lab: 1, 'lab-2': 1, 'lab-3': 1 });
    waitForRemoteNodes();
    report('own');
    expect(['lab', 'lab-2', 'lab-3'].flatMap((name) => listCauses(name))).toEqual([
      'unused: other machines were still fetching your files',
    ]);
  });

  it('that a remote node was still fetching when its part was taken back, or was lost', () => {
    start({ own: 1, lab: 1 });
    waitForRemoteNodes();
    reportAs('lab', { remoteProgress: { elapsedMs: 900, waitedMs: 900, bytes: 1, requests: 1 } });
    cluster.finish(listLive('lab')[0]!, { outcome: 'abandoned', isTakenBack: true });
    lose('lab');
    expect(listCauses()).toEqual([
      expect.stringMatching(/^slow: .* still being fetched/),
      'lost: the connection was lost',
    ]);
  });
});

it('a job that has lost its only host says that das connects again', () => {
  report('own');
  start({ lab: 1 }, createRecord(9, { options: { ...options, hosts: { own: 0, lab: null } } }));
  lose('lab');
  expect(listNotes().at(-1)).toMatch(/^the job waits. It has lost lab. das connects to an SSH host again/);
});

it('keeps the remaining items local after an item could not fall back, and records the cause', () => {
  startTrial();
  const refusal = { message: sentHome.message, topic: { kind: 'access', topic: 'read' } } as const;
  const remoteProgress = { elapsedMs: 1, waitedMs: 0, bytes: 0, requests: 0, refusal };
  expect(listSent(commit('lab', { remoteProgress }))).toEqual([]);
  expect(listSent(commit('own'))).toEqual([expect.stringMatching(/^own .* plain$/)]);
  expect(listCauses()).toEqual(['access: an item reads ~/.rc']);
});
