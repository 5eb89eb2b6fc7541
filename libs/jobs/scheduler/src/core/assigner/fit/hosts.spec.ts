import type { HostReport, JobSpec } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord } from '../../../testing/assigner.scenario.js';
import { countUsableSlots } from '../conditions/usable-slots.js';
import { listWaiting } from '../conditions/waiting.js';
import { nodeWaitMsMax } from '../config.js';
import type { Plan } from '../plan.js';

type Options = Partial<JobSpec['options']>;

const defaults = { priority: 100, retries: 2, tolerate: 0, buckets: 1, itemsPerPart: 1 };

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

describe('an own node with 4 slots and a reserved host with 8', () => {
  beforeEach(() => void [report('own', 4), report('host', 8)]);

  it.each<[Options, number[]]>([
    [{}, [4, 0]],
    [{ hosts: { other: null } }, [4, 0]],
    [{ placement: { name: [] } }, [4, 0]],
    [{ placement: { name: ['host'] } }, [0, 8]],
    [{ hosts: { host: null } }, [4, 8]],
    [{ hosts: { own: 2, host: 100 } }, [2, 8]],
    [{ hosts: { own: 0, host: 3 } }, [0, 3]],
    [{ hosts: { own: 1, host: 5 }, cpus: 2 }, [0, 2]],
    [{ hosts: { own: 2, host: 4 }, concurrency: '50%' }, [1, 2]],
    [{ hosts: { own: 1, host: 2 }, concurrency: 6 }, [2, 4]],
  ])('give a job with %j the workers %j, and size its parts for them', (options, expected) => {
    submit(options, { mayExceedSlots: true });
    expect(countOn('own', 'host')).toEqual(expected);
    expect(countUsableSlots(cluster.state, [...cluster.state.jobs.values()][0]!)).toBe(expected[0]! + expected[1]!);
  });

  it.each<[Options, string]>([
    [{}, 'It runs in all 4 slots.'],
    [{ hosts: { own: 1, host: 2 } }, 'It runs in all 3 slots.'],
  ])('count only the slots of a job with %j in its reason', (options, text) => {
    submit(options);
    expect(explain()).toBe(text);
  });

  it('serve a job that waits behind another one with other hosts', () => {
    submit({ hosts: { other: null } });
    submit({ hosts: { host: 2 } }, {}, 'second');
    submit({ hosts: { host: 2 } }, {}, 'third');
    submit({ hosts: { host: null } }, {}, 'fourth');
    expect(countOn('own', 'host')).toEqual([4, 8]);
  });

  it('follow a new permit, and a reservation even without a heartbeat', () => {
    submit({});
    const { attempts } = report('host', 8, false);
    expect(attempts).toHaveLength(8);
    cluster.do({ kind: 'nodeReserved', node: parseNodeId('host') });
    expect(cluster.finish(attempts[0]!).attempts).toEqual([]);
  });
});

const reportHost = (name: string, state: HostReport['state']): Plan =>
  cluster.do({ kind: 'hostReported', node: parseNodeId(name), state, reason: 'it is off' });

describe('a job that only two hosts may run', () => {
  beforeEach(() => {
    report('own', 1);
    submit({ hosts: { own: 0, a: null, b: null } });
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
    refuse('b', 'NODE_NONE_FITS');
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

it('an SSH host is lost only after 30 s of silence, even if gossip declares it dead', () => {
  const node = parseNodeId('host');
  cluster.do({ kind: 'heartbeat', heartbeat: { ...createHeartbeat(node, 1, []), labels: { via: 'ssh' } } });
  const isLostAfter = (seconds: number): boolean => {
    for (let passed = 0; passed < seconds; passed++) cluster.wait(1_000).do({ kind: 'tick', at: cluster.now });
    return cluster.state.detector.lost.has(node);
  };
  expect(isLostAfter(10)).toBe(false);
  cluster.do({ kind: 'nodeLost', node, reason: 'it does not respond', isUnconfirmed: true });
  expect(isLostAfter(20)).toBe(false);
  expect(isLostAfter(1)).toBe(true);
});
