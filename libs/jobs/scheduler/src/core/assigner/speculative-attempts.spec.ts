import type { ExecutorHeartbeat, JobSpec, NodeAttempt } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import {
  Scenario,
  createHeartbeat,
  createJobRecord,
  noFunctions,
  openPart,
  widen,
} from '../../testing/assigner.scenario.js';
import type { Plan } from './plan.js';
import { ItemTimes } from './tracker/item-times.js';

type Attempt = Plan['attempts'][number];
const { options: defaults } = createJobRecord('x', 1).spec;
const node1 = parseNodeId('node-1');
const node2 = parseNodeId('node-2');

/** A job with two items on node-1. Item 0 is committed after `medianMs`, and item 1 still runs. */
class SlowJob extends Scenario {
  readonly record;
  readonly first: Attempt;

  constructor(options: Partial<JobSpec['options']> = {}, medianMs: number | null = 1_000, spec: Partial<JobSpec> = {}) {
    super();
    this.wait(5_000).report(node1, {}, { slots: 2, gpus: 2 });
    this.record = createJobRecord('j', 2, { spec: { ...spec, options: { ...defaults, ...options } } });
    const [quick, slow] = this.load(this.record).attempts;
    this.first = slow!;
    if (medianMs !== null) this.finish(quick!, { busyMs: medianMs });
  }

  /** Sends a heartbeat of a node with one slot and a sandbox. Its attempts have the given progress. */
  report(node = node1, progress: Partial<NodeAttempt> = {}, more: Partial<ExecutorHeartbeat> = {}): Plan {
    const attempts = this.listAttempts(node).map((attempt) => ({ ...attempt, ...progress }));
    const heartbeat = { ...createHeartbeat(node, 1, attempts), sandbox: 'bwrap' as const, gpus: 1, ...more };
    return this.do({ kind: 'heartbeat', heartbeat });
  }

  /** Adds the idle node-2, and reports that item 1 has run for `itemMs`. */
  runFor(itemMs: number, progress: Partial<NodeAttempt> = {}, more: Partial<ExecutorHeartbeat> = {}): Plan {
    this.report(node2, {}, more);
    return this.report(node1, { itemMs, ...progress }, more);
  }

  startSpeculative(): Attempt {
    return this.runFor(10_000).attempts[0]!;
  }
}

describe('a slow item', () => {
  it('starts once more after 2 s, on another node and without a time slice', () => {
    const job = new SlowJob({}, 100);
    expect(job.runFor(1_999).attempts).toEqual([]);
    const { attempts, sends, notes, ended, drops } = job.runFor(2_000, {}, { slots: 4 });
    expect(attempts).toMatchObject([{ part: 'map:1-2', attempt: 2, node: 'node-2' }]);
    expect(sends[0]?.assignments).toMatchObject([{ isSpeculative: true }]);
    expect(widen(sends[0]?.assignments[0])?.timeSlice).toBeUndefined();
    expect(notes[0]?.message).toMatch(/^item 2 has run for 2 s on node-1, so it also starts on node-2/);
    expect({ ended, drops }).toEqual({ ended: [], drops: [] });
    expect(job.runFor(99_000, { itemMs: 99_000 }, { slots: 4 }).attempts).toEqual([]);
  });

  it('starts on its own node after 10 s if no other node has a free slot', () => {
    const job = new SlowJob();
    expect(job.report(node1, { itemMs: 10_000 }).attempts).toEqual([]);
    expect(job.report(node1, { itemMs: 9_999 }, { slots: 2 }).attempts).toEqual([]);
    expect(job.report(node1, { itemMs: 10_000 }, { slots: 2 }).attempts).toMatchObject([{ node: 'node-1' }]);
  });

  it('gets the only free slot before a younger one', () => {
    const job = new SlowJob();
    job.report(node1, {}, { slots: 2 });
    job.load({ ...job.record, items: 3, cut: 2 });
    const attempts = job.listAttempts(node1).map((attempt, n) => ({ ...attempt, itemMs: 20_000 + n }));
    job.report(node2);
    expect(job.report(node1, {}, { attempts, slots: 2 }).attempts).toMatchObject([{ part: 'map:2-3' }]);
  });

  it('leaves a free GPU to a job that waits for more of them', () => {
    const job = new SlowJob({ gpus: 1, speculativeAttempts: true });
    const node = { slots: 4, gpus: 2 };
    job.report(node1, {}, node);
    job.load(createJobRecord('other', 1, { spec: { options: { ...defaults, gpus: 2 } } }));
    expect(job.report(node1, { itemMs: 99_000 }, node).attempts).toEqual([]);
  });

  it('must have run three times as long as the median', () => {
    const job = new SlowJob({}, 8_192);
    expect(job.runFor(24_575).attempts).toEqual([]);
    expect(job.runFor(24_576).attempts).toHaveLength(1);
  });

  it('has no speculative attempt without a median', () => {
    expect(new SlowJob({}, null).runFor(99_000).attempts).toEqual([]);
  });

  it.each([{ importing: true }, { usesLocks: true }, { phase: 'committing' } as const])(
    'has no speculative attempt with %j',
    (progress) => expect(new SlowJob().runFor(99_000, progress).attempts).toEqual([]),
  );

  it.each<[Partial<JobSpec['options']>, Partial<ExecutorHeartbeat>]>([
    [{ network: true }, {}],
    [{ write: ['/data'] }, {}],
    [{ gpus: 1 }, {}],
    [{ rate: '5/s' }, {}],
    [{}, { sandbox: 'none' }],
    [{}, { sharesWritable: true }],
  ])('with outside effects has a speculative attempt only on request: %j %j', (options, node) => {
    expect(new SlowJob(options).runFor(99_000, {}, node).attempts).toEqual([]);
    expect(new SlowJob({ ...options, speculativeAttempts: true }).runFor(99_000, {}, node).attempts).toHaveLength(1);
  });

  it.each([{ speculativeAttempts: false }, { concurrency: 1 }])('has no speculative attempt with %j', (options) => {
    const job = new SlowJob();
    const spec = { ...job.record.spec, revision: 1, options: { ...defaults, ...options } };
    job.load({ ...job.record, cut: 2, spec });
    expect(job.runFor(99_000).attempts).toEqual([]);
  });

  it.each([{ sandbox: 'none' } as const, { draining: true }, { drained: true }])('avoids a node with %j', (node) => {
    const job = new SlowJob();
    job.report(node2, {}, node);
    expect(job.report(node1, { itemMs: 99_000 }).attempts).toEqual([]);
  });

  it('leaves a free slot to a wide attempt that waits for the node', () => {
    const job = new SlowJob();
    job.load(createJobRecord('wide', 1, { spec: { options: { ...defaults, cpus: 2 } } }));
    expect(job.report(node1, { itemMs: 99_000 }, { slots: 2 }).attempts).toEqual([]);
  });

  it('of a command that reads lines is compared with the time for all items of its part', () => {
    const command = {
      run: 'words',
      words: ['x'],
      once: false,
      perItem: false,
      items: 'text',
      results: 'text',
    } as const;
    const job = new SlowJob({}, 4_096, { command });
    job.do({ kind: 'jobsStale', jobs: [parseJobId('j')] });
    const part = openPart('map', 1, 5, { lastAttempt: 1, live: [{ attempt: 1, node: node1 }] });
    job.load({ ...job.record, items: 5, cut: 5 }, {}, [part]);
    expect(job.runFor(49_000).attempts).toEqual([]);
    expect(job.runFor(50_000).attempts).toHaveLength(1);
  });
});

it('a step has no speculative attempt, even on request', () => {
  const job = new SlowJob({ speculativeAttempts: true }, 1, { functions: { ...noFunctions, map: true, gather: true } });
  job.finish(job.first);
  const [{ parts }] = job.plans.flatMap(({ advances }) => advances) as [Plan['advances'][number]];
  const record = { ...job.record, cut: 2, state: 'gathering' as const };
  const { attempts } = job.do({ kind: 'advanced', job: parseJobId('j'), outcome: 'advanced', record, parts });
  expect(attempts).toMatchObject([{ part: 'gather:0-1' }]);
  expect(job.runFor(99_000).attempts).toEqual([]);
});

describe('a part with two attempts', () => {
  let job: SlowJob;
  let second: Attempt;
  beforeEach(() => {
    job = new SlowJob();
    second = job.startSpeculative();
  });

  it.each([0, 1])('stops the other attempt when one commits: %i', (winner) => {
    const [{ node, part, attempt }, won] = winner === 0 ? [second, job.first] : [job.first, second];
    expect(job.finish(won).drops).toMatchObject([{ node, attempts: [{ part, attempt }] }]);
    expect(job.state.jobs.get(won.job)?.results.committed).toBe(2);
  });

  it('ends an attempt whose failure the store has rejected, and starts no third one', () => {
    expect(second.isSpeculative).toBe(true);
    const { ended, rangeReads, attempts } = job.finish(second, { outcome: 'staleAttempt' });
    expect({ ended, attempts }).toMatchObject({ ended: [{ attempt: 2 }], attempts: [] });
    const part = openPart('map', 1, 2, {
      lastAttempt: 2,
      hadSpeculativeAttempt: true,
      live: [{ attempt: 1, node: node1 }],
    });
    const reply = { parts: [part], more: false, counts: { committed: 0, failed: 0, open: 1 } };
    job.do({ kind: 'rangeRead', read: rangeReads[0]!, reply });
    expect(job.runFor(99_000).attempts).toEqual([]);
  });

  it('does not blame a node that cancels the speculative attempt', () => {
    expect(job.finish(second, { outcome: 'abandoned' })).toMatchObject({ ended: [{ attempt: 2 }], attempts: [] });
    expect(job.state.jobs.get(second.job)?.fits.limited.size).toBe(0);
    expect(job.runFor(99_000).attempts).toEqual([]);
  });

  it('gives the slot of the speculative attempt to a job that waits, and takes it again later', () => {
    expect(job.report(node2).drops).toEqual([]);
    expect(job.load(createJobRecord('other', 1)).attempts).toEqual([]);
    expect(job.report(node2).drops).toEqual([]);
    const planned = job.do({ kind: 'tick' });
    expect(planned).toMatchObject({ drops: [{ node: 'node-2' }], ended: [{ job: 'j', attempt: 2 }] });
    expect(planned.attempts).toMatchObject([{ job: 'other', node: 'node-2' }]);
    job.finish(planned.attempts[0]!);
    expect(job.startSpeculative()).toMatchObject({ attempt: 3 });
  });

  it('gives the slot of the speculative attempt to a wide job that waits for its node', () => {
    job.report(node2, {}, { slots: 2 });
    job.load(createJobRecord('wide', 1, { spec: { options: { ...defaults, cpus: 2 } } }));
    job.report(node2, {}, { slots: 2 });
    expect(job.do({ kind: 'tick' }).attempts).toMatchObject([{ job: 'wide', node: 'node-2' }]);
  });

  it('keeps the speculative attempt if the first one is lost', () => {
    expect(job.do({ kind: 'nodeLost', node: node1, reason: 'dead' }).attempts).toEqual([]);
    job.load(createJobRecord('other', 1));
    job.report(node2);
    expect(job.do({ kind: 'tick' })).toMatchObject({ drops: [], ended: [] });
  });
});

describe('the median of the items', () => {
  it('counts items, not parts, and ignores a few slow items', () => {
    const times = new ItemTimes();
    times.add(0, 500);
    expect(times.findMedian()).toBeUndefined();
    for (const ms of [60_000, 90_000]) times.add(1, ms);
    times.add(10, 640);
    expect(times.findMedian()).toBe(64);
  });

  it('is the duration of one item if a slot runs several at once', () => {
    const times = new ItemTimes();
    times.add(100, 4 * 512, 25);
    expect(times.findMedian()).toBe(512);
  });
});

describe('the commit of an attempt whose node was considered lost', () => {
  it.each([
    [node1, false],
    [node2, true],
  ])('needs no reload, and counts only from that node: %s reports it', (node, isStillOpen) => {
    const job = new SlowJob();
    job.do({ kind: 'nodeLost', node: node1, reason: 'silent' });
    expect(job.finish({ ...job.first, node }).loads).toEqual([]);
    expect(job.state.jobs.get(job.first.job)?.parts.has(job.first.part)).toBe(isStillOpen);
  });
});
