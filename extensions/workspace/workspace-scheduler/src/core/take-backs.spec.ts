import type { AttemptFinished, RemoteProgress, JobSpec, NodeAttempt } from '@das/contracts';
import { type EpochMs, parseNodeId } from '@das/kernel';
import { collectProgress } from '@das/scheduler';
import type { Plan } from '@das/scheduler/core';
import { createJobRecord } from '@das/scheduler/testing';
import { Scenario } from '../testing/index.js';

const needed = { code: 'REMOTE_NEEDED', message: 'no manifest' };
const toProgress = (elapsedMs: number, waitedMs: number, more: Partial<RemoteProgress> = {}): RemoteProgress => ({
  elapsedMs,
  waitedMs,
  bytes: 0,
  requests: 0,
  ...more,
});

let cluster: Scenario;

const listLive = (name: string) =>
  [...cluster.state.nodes.get(parseNodeId(name))!.live.values()].map(({ ref, node }) => ({ ...ref, node }));
const finish = (name: string, more: Partial<AttemptFinished> = {}): Plan =>
  cluster.finish(listLive(name)[0]!, { busyMs: 1_000, isRemote: name !== 'own', ...more });
/** Sends a heartbeat in which the oldest attempt of the node has these measurements. */
function report(name: string, remoteProgress?: RemoteProgress): Plan {
  const toEntry = (attempt: NodeAttempt, at: number): NodeAttempt =>
    at === 0 ? { ...attempt, remoteProgress } : { ...attempt, phase: 'queued' };
  return cluster.sendHeartbeat(name, 1, cluster.listAttempts(parseNodeId(name)).map(toEntry));
}
const confirm = (name: string): Plan => finish(name, { outcome: 'abandoned', isTakenBack: true });
const listAsked = ({ drops }: Plan): string[] =>
  drops.flatMap(({ attempts, isTakeBack }) => (isTakeBack === true ? attempts.map(({ part }) => part) : []));
const listSent = ({ attempts }: Plan): string[] => attempts.map(({ node, part }) => `${node} ${part}`);
const readProgress = () => collectProgress(cluster.state, 0 as EpochMs, cluster.now)[0];

/** Starts a job on nodes with one slot. The first item takes `itemMs` locally. */
function start(
  items: number,
  itemMs = 1_000,
  labs = ['lab'],
  more: Partial<JobSpec['options']> = { itemsPerPart: 1 },
): void {
  cluster = new Scenario().wait(5_000);
  for (const name of ['own', ...labs]) cluster.sendHeartbeat(name, 1);
  const workspace = { id: 'a'.repeat(64), ownNodes: [parseNodeId('own')], mayRunRemotely: true };
  const options = { priority: 100, retries: 2, tolerate: 0, buckets: 1, ...more };
  cluster.load(createJobRecord('j', items, { spec: { workspace, options } }));
  for (const name of labs) finish(name, { outcome: 'abandoned', incompatible: needed, unstarted: true });
  finish('own', { busyMs: itemMs });
}
/** Commits the local parts until none is left. Returns the last plan. */
function finishLocally(): Plan {
  while (listLive('own').length > 0) finish('own');
  return cluster.plans.at(-1)!;
}

describe('a remote node starts', () => {
  it.each([
    [22, 100, 1],
    [21, 100, 0],
    [3, 2_000, 1],
  ])('without a wait if the job is long: %d items of %d ms', (items, itemMs, attempts) => {
    start(items, itemMs);
    expect(listLive('lab')).toHaveLength(attempts);
  });

  it('although the job seems short, if its items have had no slot for 2 s', () => {
    start(10, 1);
    cluster.wait(2_000);
    expect(listSent(report('own'))).toEqual(['lab map:2-3']);
  });

  it('on two nodes at a time, until one of them has its files', () => {
    const labs = ['a', 'b', 'c', 'd'];
    const countStarted = (): number => labs.flatMap(listLive).length;
    start(100, 1_000, labs);
    report('a', toProgress(1_000, 900));
    expect(countStarted()).toBe(2);
    report('a', toProgress(2_000, 1_000));
    expect(countStarted()).toBe(3);
    cluster.wait(10_000);
    report('own');
    expect(countStarted()).toBe(4);
  });
});

describe('an idle local slot', () => {
  it('takes a slow part back, and starts it only after the report of the node', () => {
    start(5);
    report('lab', toProgress(2_700, 2_700));
    expect(listAsked(report('lab', toProgress(3_000, 2_700)))).toEqual([]);
    const asking = finishLocally();
    expect(listAsked(asking)).toEqual(['map:2-3']);
    expect(listSent(asking)).toEqual([]);
    expect(asking.ended).toEqual([]);
    expect(listAsked(report('lab', toProgress(3_100, 2_800)))).toEqual([]);
    cluster.wait(500);
    expect(listAsked(report('own'))).toEqual(['map:2-3']);
    const { ended, notes } = confirm('lab');
    expect({ ended, notes }).toEqual({ ended: [expect.objectContaining({ pin: {} })], notes: [] });
    expect(ended[0]!.isReturn).toBeUndefined();
    expect(listLive('own')).toMatchObject([{ part: 'map:2-3' }]);
  });

  it.each([
    ['is almost done', toProgress(1_500, 700)],
    ['is only long', toProgress(600_000, 5_000)],
    ['must stay', toProgress(3_000, 2_700, { mustStay: true })],
  ])('leaves a part that %s', (_, progress) => {
    start(5);
    report('lab', progress);
    expect(listAsked(finishLocally())).toEqual([]);
  });

  it('gives the node no strike and no pause', () => {
    start(100);
    for (let round = 0; round < 5; round += 1) {
      cluster.wait(1);
      confirm('lab');
    }
    expect(listLive('lab')).toHaveLength(1);
  });
});

describe('a cold node in a job of 20 s', () => {
  it.each([
    ['is served while it costs little', toProgress(9_000, 8_950, { bytes: 40e6 }), []],
    ['is served while its pace promises an item', toProgress(9_000, 8_200, { bytes: 200e6 }), []],
    ['is served at its start', toProgress(1_000, 1_000, { bytes: 90e6 }), []],
    ['loses its part otherwise', toProgress(9_000, 8_950, { bytes: 40e6, requests: 1_000 }), ['map:2-3']],
  ])('%s', (_, progress, asked) => {
    start(20);
    expect(listAsked(report('lab', progress))).toEqual(asked);
  });

  it('loses its part shortly before a local slot is idle, although it has cost little', () => {
    start(20);
    report('lab', toProgress(9_000, 8_950));
    while (listAsked(finish('own')).length === 0);
    expect(listLive('own')).toMatchObject([{ part: 'map:18-19' }]);
  });

  it('gets no further part after it has wasted its share', () => {
    start(20);
    report('lab', toProgress(9_000, 8_950, { bytes: 60e6 }));
    expect(listSent(confirm('lab'))).toEqual([]);
  });

  it('is named in the progress while it fetches, and does not count for the estimate', () => {
    start(20);
    report('lab', toProgress(1_000, 900, { bytes: 3 * 2 ** 20 }));
    const waiting = { code: 'fetch', text: expect.stringMatching(/^lab is fetching your files \(3.* MiB\)\.$/) };
    expect(readProgress()).toMatchObject({ waiting, etaMs: 19_000 });
    report('lab', toProgress(2_000, 1_000));
    expect(readProgress()?.waiting?.code).toBe('slots');
    finish('lab', { busyMs: 9_000, remoteProgress: toProgress(9_000, 8_000) });
    expect(readProgress()?.etaMs).toBe(9_000);
  });
});

describe('a warm remote node', () => {
  function warmUp(items: number, more?: Partial<JobSpec['options']>): Plan {
    start(items, 1_000, ['lab'], { itemsPerPart: 1, ...more });
    finish('lab');
    return finish('lab', { remoteProgress: toProgress(1_000, 100) });
  }

  it('gets one part in advance, which does not count as running', () => {
    expect(listSent(warmUp(20))).toEqual(['lab map:4-5', 'lab map:5-6']);
    expect(listSent(report('lab'))).toEqual([]);
    expect(readProgress()?.running).toBe(2);
    expect(listSent(finish('lab'))).toEqual(['lab map:6-7']);
  });

  it.each([
    ['near the end', 8, {}],
    ['if the job limits its workers', 20, { concurrency: 3 }],
  ])('gets none %s', (_, items, options) => expect(listSent(warmUp(items, options))).toEqual(['lab map:4-5']));

  it('loses that part to an idle local slot', () => {
    warmUp(20);
    expect(listAsked(finishLocally())).toEqual(['map:5-6']);
  });
});

describe('a remote node on a slow link', () => {
  it('does not change the time per item, and leaves the last items to local nodes', () => {
    start(12);
    finish('lab');
    while (listLive('lab').length > 0) finish('lab', { busyMs: 5_000, remoteProgress: toProgress(5_000, 4_000) });
    const { times, record } = [...cluster.state.jobs.values()][0]!;
    expect(times.msPerItem).toBe(1_000);
    expect(record.items - record.cut).toBe(4);
  });
});
