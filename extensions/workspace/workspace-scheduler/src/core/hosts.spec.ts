import type { HostReport, JobSpec } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { listWaiting } from '@das/scheduler';
import { type Plan, nodeWaitMsMax } from '@das/scheduler/core';
import { createHeartbeat, createJobRecord } from '@das/scheduler/testing';
import { Scenario } from '../testing/index.js';

type Options = Partial<JobSpec['options']>;

const defaults = { priority: 100, retries: 2, tolerate: 0, buckets: 1, itemsPerPart: 1 };
const workspace = { id: 'a'.repeat(64), ownNodes: [parseNodeId('own')], mayRunRemotely: true };

let cluster: Scenario;
beforeEach(() => (cluster = new Scenario().wait(5_000)));

function report(name: string, slots: number, isReserved = name !== 'own'): Plan {
  const node = parseNodeId(name);
  const heartbeat = { ...createHeartbeat(node, slots, cluster.listAttempts(node)), newOptions: ['hosts'], isReserved };
  return cluster.do({ kind: 'heartbeat', heartbeat });
}
const submit = (options: Options, spec: Partial<JobSpec> = {}, id = 'j'): Plan =>
  cluster.load(createJobRecord(id, 1_000, { spec: { options: { ...defaults, ...options }, ...spec } }));
const countOn = (...names: string[]): number[] => names.map((name) => cluster.listAttempts(parseNodeId(name)).length);
const findFailure = () => cluster.plans.flatMap(({ advances }) => advances)[0]?.failure;
const explain = () => listWaiting(cluster.state, cluster.now, 0)[0]?.waiting.text;
function refuse(name: string, code: string): Plan {
  const attempt = cluster.plans.flatMap(({ attempts }) => attempts).findLast(({ node }) => node === name)!;
  return cluster.finish(attempt, { outcome: 'abandoned', unstarted: true, incompatible: { code, message: 'no' } });
}

describe('a workspace job without a slot on its own node', () => {
  it('waits for each of its hosts, and gives it work with its first heartbeat', () => {
    report('own', 1);
    submit({ hosts: { own: 0, a: null, b: null } }, { workspace });
    expect(explain()).toBe('das is connecting to a and b.');
    expect(report('a', 1).attempts).toHaveLength(1);
    refuse('a', 'WORKSPACE_UNAVAILABLE');
    expect(findFailure()).toBeUndefined();
    expect(explain()).toBe('das is connecting to b.');
    expect(report('b', 1).attempts).toHaveLength(1);
  });

  it('fails if its host never connects', () => {
    report('own', 1);
    submit({ hosts: { own: 0, a: null } }, { workspace });
    cluster.wait(nodeWaitMsMax);
    report('own', 1);
    expect(findFailure()?.code).toBe('NODE_NONE_FITS');
  });

  it('treats an item that must fall back as a node without slots does', () => {
    const run = (slots: number, hosts: Options['hosts']) => {
      cluster = new Scenario().wait(5_000);
      report('own', slots);
      report('host', 1);
      submit({ hosts }, { workspace });
      for (const code of ['REMOTE_NEEDED', 'REMOTE_REFUSED', 'WORKSPACE_UNAVAILABLE']) refuse('host', code);
      return cluster.plans.map(({ attempts, notes, advances }) => ({ attempts, notes, advances }));
    };
    expect(run(4, { own: 0, host: null })).toEqual(run(0, { host: null }));
    expect(findFailure()?.code).toBe('WORKSPACE_UNAVAILABLE');
  });
});

const reportHost = (name: string, state: HostReport['state']): Plan =>
  cluster.do({ kind: 'hostReported', node: parseNodeId(name), state, reason: 'it is off' });

describe('a workspace job that only two hosts may run', () => {
  beforeEach(() => {
    report('own', 1);
    submit({ hosts: { own: 0, a: null, b: null } }, { workspace });
    reportHost('a', 'failed');
  });

  it('fails at once if neither could start, although the host of another job is lost', () => {
    report('other', 1);
    reportHost('other', 'died');
    expect(findFailure()).toBeUndefined();
    reportHost('b', 'failed');
    expect(findFailure()?.message).toBe('no node can run this job: a: it is off; b: it is off');
  });

  it('fails at once if the second refuses', () => {
    report('b', 1);
    refuse('b', 'WORKSPACE_UNAVAILABLE');
    expect(findFailure()?.message).toContain('b: no; a: it is off');
  });

  it('waits as long as a host starts again', () => {
    reportHost('a', 'starting');
    reportHost('b', 'failed');
    cluster.wait(2 * nodeWaitMsMax);
    report('own', 1);
    expect(findFailure()).toBeUndefined();
    expect(report('a', 1).attempts).toHaveLength(1);
  });

  it('takes the part from a host whose node has died, and waits for that host', () => {
    report('b', 1);
    reportHost('b', 'died');
    expect(countOn('b')).toEqual([0]);
    expect(findFailure()).toBeUndefined();
  });
});
