import { parseJobId, parseNodeId } from '@das/kernel';
import { AttemptLister, completeHeartbeat, toAttemptKey } from './attempt-lists.js';
import { type ExecutorHeartbeat, type NodeAttempt, executorHeartbeat } from '../execution.js';
import { limits } from '../values/limits.js';
import { formatPartId } from '../part-id.js';

const createAttempt = (from: number, change: Partial<NodeAttempt> = {}): NodeAttempt => ({
  job: parseJobId('job-1'),
  generation: 1,
  part: formatPartId('map', from, from + 1, 0),
  attempt: 1,
  phase: 'running',
  items: 0,
  runningMs: 100,
  itemMs: 10,
  ...change,
});
const many = Array.from({ length: 20 }, (_, from) => createAttempt(from));
const node = { node: parseNodeId('node-1'), epoch: 'e', slots: 64, draining: false, rssBytes: 0, workers: 0 };
const countListed = (lister: AttemptLister, all: NodeAttempt[], heartbeats: number): number[] =>
  Array.from({ length: heartbeats }, () => lister.list(all).attempts.length);

describe('the attempts in heartbeats', () => {
  it('are complete in the first and in every fifth heartbeat, and twice for a new leader', () => {
    const lister = new AttemptLister();
    expect(countListed(lister, many, 10)).toEqual([20, 0, 0, 0, 20, 0, 0, 0, 0, 20]);
    lister.startAgain();
    expect(countListed(lister, many, 5)).toEqual([20, 20, 0, 0, 20]);
  });

  it('are always complete on a small node', () => {
    expect(countListed(new AttemptLister(), many.slice(0, 16), 3)).toEqual([16, 16, 16]);
  });

  it.each<[Partial<NodeAttempt>, Partial<NodeAttempt>, number]>([
    [{}, { items: 7, runningMs: 1_100 }, 0],
    [{ itemMs: 6_000 }, { itemMs: 7_000 }, 0],
    [{}, { phase: 'committing' }, 1],
    [{ importing: true }, {}, 1],
    [{}, { usesLocks: true }, 1],
    [{ itemMs: 4_500 }, { itemMs: 5_500 }, 1],
    [{ itemMs: 6_000 }, { itemMs: 6_000, items: 1 }, 1],
  ])('count the step from %j to %j as %d changes', (before, after, changes) => {
    const lister = new AttemptLister(0);
    lister.list([createAttempt(0, before)]);
    expect(lister.list([createAttempt(0, after)]).attempts).toHaveLength(changes);
  });

  it('cannot fill the memory of a receiver', () => {
    const full = { ...node, attempts: Array.from({ length: limits.nodeAttemptsMax }, (_, i) => createAttempt(i + 1)) };
    expect(completeHeartbeat({ ...node, attempts: [createAttempt(0)], ended: [] }, full, 0).attempts).toHaveLength(1);
    const labels = Object.fromEntries(full.attempts.map(({ part }) => [part, '']));
    const isValid = (change: object) => executorHeartbeat.body.safeParse({ ...node, attempts: [], ...change }).success;
    expect([{}, { slots: 2e7 }, { labels }].map(isValid)).toEqual([true, false, false]);
  });

  it('are completed by a receiver', () => {
    const lister = new AttemptLister(0);
    const ends = createAttempt(0);
    const fast = createAttempt(1);
    const queued = createAttempt(2, { phase: 'queued' });
    const slow = createAttempt(3, { itemMs: 6_000 });
    const added = createAttempt(4);
    const first: ExecutorHeartbeat = { ...node, ...lister.list([ends, fast, queued, slow]) };
    const second = { ...node, ...lister.list([fast, queued, slow, added]) };
    expect(second).toMatchObject({ sequence: 2, attempts: [added], ended: [toAttemptKey(ends)] });
    expect(completeHeartbeat(second, first, 1_000).attempts).toEqual([
      { ...fast, runningMs: 1_100 },
      queued,
      { ...slow, runningMs: 1_100, itemMs: 7_000 },
      added,
    ]);
    expect(completeHeartbeat(second, { ...first, epoch: 'earlier' }, 1_000).attempts).toEqual([added]);
    expect(completeHeartbeat(first, second, 1_000)).toEqual(first);
  });
});
