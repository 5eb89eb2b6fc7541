import {
  boundIdleMs,
  expectedMs,
  countMissingWorkers,
  pickWorker,
  countStandbyWorkers,
  listSurplusFreshWorkers,
  listSurplusWorkers,
} from './pool-plan.js';

const idle = (id: string, binding: string | undefined, idleSinceMs: number) => ({ id, binding, idleSinceMs });

describe('the worker pool', () => {
  const workers = [idle('f1', undefined, 0), idle('a1', 'a', 1), idle('a2', 'a', 5), idle('b1', 'b', 9)];

  it('selects the most recently used worker of the job', () => expect(pickWorker(workers, 'a')).toBe('a2'));
  it('selects a fresh worker for a new job, never a worker of another job', () => {
    expect(pickWorker(workers, 'c')).toBe('f1');
    expect(pickWorker(workers.slice(1), 'c')).toBeUndefined();
  });
  it('stops the least recently used bound workers beyond one per slot', () => {
    expect(listSurplusWorkers(workers, 2, 10)).toEqual(['a1']);
  });
  it('stops bound workers that were idle for too long, but no fresh ones', () => {
    expect(listSurplusWorkers(workers, 8, 5 + boundIdleMs)).toEqual(['a2', 'a1']);
    expect(listSurplusWorkers([idle('f1', undefined, 0)], 1, 1e9)).toEqual([]);
  });
  it('keeps the worker of an open job for longer, unless another job needs its place', () => {
    const kept = { ...idle('o1', 'o', 0), keepMs: 5 * boundIdleMs };
    expect(listSurplusWorkers([kept], 1, 2 * boundIdleMs)).toEqual([]);
    expect(listSurplusWorkers([kept, idle('b1', 'b', 9)], 1, 10)).toEqual(['o1']);
  });
  it('keeps one fresh worker per slot while jobs are expected, and fewer otherwise', () => {
    expect(countStandbyWorkers(4, 1, undefined)).toBe(1);
    expect(countStandbyWorkers(4, 1, 0)).toBe(4);
    expect(countStandbyWorkers(4, 1, expectedMs - 1)).toBe(4);
    expect(countStandbyWorkers(4, 1, expectedMs)).toBe(1);
    expect(countStandbyWorkers(4, 4, undefined)).toBe(4);
    expect(countStandbyWorkers(1, 2, undefined)).toBe(1);
  });
  it('stops surplus fresh workers, but no bound ones', () => {
    const fresh = [...workers, idle('f2', undefined, 3)];
    expect(listSurplusFreshWorkers(fresh, 1)).toEqual(['f2']);
    expect(listSurplusFreshWorkers(fresh, 2)).toEqual([]);
    expect(listSurplusFreshWorkers(fresh, 9)).toEqual([]);
  });
  it('starts only the missing fresh workers', () => {
    expect(countMissingWorkers(4, 1, 1, 0)).toBe(2);
    expect(countMissingWorkers(1, 2, 0, 0)).toBe(0);
  });
  it('starts no fresh workers for slots that have just become busy', () => {
    expect(countMissingWorkers(2, 0, 0, 2)).toBe(0);
    expect(countMissingWorkers(2, 0, 0, 1)).toBe(1);
  });
});
