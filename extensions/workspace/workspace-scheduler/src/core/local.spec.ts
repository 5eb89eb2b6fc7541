import type { ExecutorHeartbeat, JobSpec } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { countWantedSlots, listWaiting } from '@das/scheduler';
import { type Plan, nodeWaitMsMax } from '@das/scheduler/core';
import { createHeartbeat, createJobRecord } from '@das/scheduler/testing';
import { Scenario } from '../testing/index.js';

const options = { priority: 100, retries: 2, tolerate: 0, buckets: 1, itemsPerPart: 1 };
const temporary = { labels: { temporary: 'slurm-7' } };
const failure = { code: 'WORKSPACE_UNAVAILABLE', hint: "--sandbox uses the nodes' own programs" };

describe('a workspace job', () => {
  let cluster: Scenario;
  beforeEach(() => (cluster = new Scenario().wait(5_000)));

  const createRecord = (own: string[] = [], spec: Partial<JobSpec> = {}) =>
    createJobRecord('j', 1_000, {
      spec: { options, workspace: { id: 'a'.repeat(64), ownNodes: own.map(parseNodeId) }, ...spec },
    });
  const report = (name: string, more: Partial<ExecutorHeartbeat> = {}): Plan => {
    const node = parseNodeId(name);
    const heartbeat = { ...createHeartbeat(node, 1, cluster.listAttempts(node)), ...more };
    return cluster.do({ kind: 'heartbeat', heartbeat });
  };
  const findAttempt = (name: string) =>
    cluster.plans.flatMap(({ attempts }) => attempts).findLast(({ node }) => node === name)!;
  /** The node arrives if it is new, and refuses its part. */
  function refuse(name: string, more: Partial<ExecutorHeartbeat> = {}, message = 'no manifest'): Plan {
    report(name, more);
    const incompatible = { code: 'WORKSPACE_UNAVAILABLE', message, hint: 'Use --sandbox' };
    return cluster.finish(findAttempt(name), { outcome: 'abandoned', unstarted: true, incompatible });
  }
  const lose = (name: string) => cluster.do({ kind: 'hostReported', node: parseNodeId(name), state: 'died' });
  const listNotes = () => cluster.plans.flatMap(({ notes }) => notes.map(({ message }) => message));
  const findFailure = () => cluster.plans.flatMap(({ advances }) => advances)[0]?.failure;
  const requestNodes = () => report('login', { slots: 0, requestsNodes: true });
  /** Lets more time pass than other jobs wait. Returns the failure, or why the job waits and how many slots it wants. */
  function waitLong(send: () => unknown = () => report('lab')) {
    cluster.wait(2 * nodeWaitMsMax);
    send();
    const waiting = listWaiting(cluster.state, cluster.now, 0);
    return findFailure() ?? { ...waiting[0]?.waiting, wantsNodes: countWantedSlots(cluster.state, waiting) > 0 };
  }

  it('names the sender of a failure, also if the sender names another node', () => {
    report('lab');
    cluster.load(createRecord());
    cluster.finish(findAttempt('lab'), { fatal: { code: 'SCRIPT_IMPORT', message: 'no', node: parseNodeId('own') } });
    expect(findFailure()).toMatchObject({ node: 'lab' });
  });

  it('names a refusing node once with the remedy, and asks it again only after its restart', () => {
    report('own');
    cluster.load(createRecord(['own']));
    refuse('lab');
    expect(cluster.wait(2 * nodeWaitMsMax).sendHeartbeat('lab', 1).attempts).toEqual([]);
    expect(cluster.plans.flatMap(({ fits }) => fits)).toMatchObject([
      { node: 'lab', causes: [{ message: 'no manifest', hint: 'Use --sandbox' }] },
    ]);
    expect(listWaiting(cluster.state, cluster.now, 0)[0]?.waiting.text).toContain(
      'the only slot of the nodes that fit',
    );
    expect(report('lab', { epoch: 'e2' }).attempts).toMatchObject([{ node: 'lab' }]);
  });

  it('has no note and a short failure with hundreds of nodes', () => {
    report('last');
    cluster.load(createRecord());
    for (let index = 0; index < 200; index++) refuse(`lab-${index}`);
    expect(listNotes().length).toBe(0);
    expect(findFailure()).toBeUndefined();
    refuse('last', {}, 'another user');
    expect(findFailure()?.message).toMatch(
      /^no node can run items in your environment: last: another user; lab-0, .*lab-8 and 191 others: no manifest$/,
    );
  });

  it.each([
    ['an unrelated node is lost with a part', () => [report('other'), lose('other')], []],
    ['an unrelated node is drained', () => report('other', { drained: true }), []],
    ['its own node has no slots', () => report('own', { slots: 0 }), ['own']],
  ])('fails at once although %s', (_, prepare, own) => {
    report('lab');
    cluster.load(createRecord(own));
    prepare();
    refuse('lab');
    expect(findFailure()).toMatchObject(failure);
  });

  it('fails at once as a command on a named node, although its own node is down and an allocator exists', () => {
    requestNodes();
    const command = { once: true } as JobSpec['command'];
    cluster.load(createRecord(['own'], { command, options: { ...options, placement: { name: ['lab'] } } }));
    refuse('lab');
    expect(findFailure()).toMatchObject(failure);
  });

  it('waits only for the first heartbeats after the start of a leader', () => {
    cluster = new Scenario({ lostMs: 60_000 });
    cluster.load(createRecord());
    expect(refuse('lab').advances).toEqual([]);
    expect(cluster.wait(2_000).sendHeartbeat('lab', 1).advances).toMatchObject([{ failure }]);
  });

  it.each([[{}], [{ cpus: 2 }]])('with %j waits for its own node, and runs when it returns', (more) => {
    report('lab');
    cluster.load(createRecord(['own'], { options: { ...options, ...more } }));
    if (!('cpus' in more)) refuse('lab');
    expect(waitLong()).toEqual({
      code: 'workspace',
      text: 'The node on your machine (own) is down. Start it there with das up or das join.',
      wantsNodes: false,
    });
    expect(listNotes().filter((note) => note.includes('is down'))).toHaveLength(1);
    expect(report('own', { slots: 2 }).attempts[0]).toMatchObject({ node: 'own' });
  });

  it('waits for a node on which it has run, until that node refuses', () => {
    report('nfs');
    cluster.load(createRecord());
    cluster.finish(findAttempt('nfs'), { busyMs: 1_000 });
    refuse('lab');
    lose('nfs');
    cluster.do({ kind: 'jobsStale', jobs: [createRecord().spec.job] });
    cluster.load(createRecord());
    expect(waitLong()).toMatchObject({
      text: expect.stringMatching(/^It has lost nfs, and waits until a node starts.*das cancel j$/),
    });
    refuse('nfs');
    expect(findFailure()).toMatchObject(failure);
  });

  const ranOnNfs = [{ node: parseNodeId('nfs'), fit: { kind: 'local' as const } }];

  it('waits under a new leader for a node whose attempt has only started', () => {
    report('nfs');
    cluster.load(createRecord());
    const attempts = cluster.listAttempts(parseNodeId('nfs')).map((attempt) => ({ ...attempt, runningMs: 1 }));
    expect(report('nfs', { attempts }).fits).toMatchObject(ranOnNfs);
    cluster = new Scenario().wait(5_000);
    cluster.load(createRecord(), {}, [], ranOnNfs);
    refuse('lab');
    expect(waitLong()).toMatchObject({ code: 'workspace' });
  });

  it('fails under a new leader if its own node refuses', () => {
    cluster.load(createRecord(['own']), { committed: 1 });
    expect(refuse('own').advances).toMatchObject([{ failure: { ...failure, hint: '[own] Use --sandbox' } }]);
  });

  it('waits for an allocator, until a new node refuses too', () => {
    requestNodes();
    cluster.load(createRecord());
    refuse('lab');
    expect(waitLong(requestNodes)).toMatchObject({ code: 'placement', wantsNodes: true });
    expect(refuse('new', temporary).advances).toMatchObject([{ failure }]);
  });

  it('does not wait for an allocator that has ended', () => {
    requestNodes();
    cluster.load(createRecord());
    refuse('lab');
    expect(waitLong()).toMatchObject(failure);
  });

  it('stops requesting nodes after three refusals if it has run', () => {
    requestNodes();
    cluster.load(createRecord(), { committed: 1 }, [], ranOnNfs);
    const wishes = ['a', 'b', 'c'].map((name) => (refuse(name, temporary), waitLong(requestNodes)));
    expect(wishes).toMatchObject([{ wantsNodes: true }, { wantsNodes: true }, { wantsNodes: false }]);
  });
});
