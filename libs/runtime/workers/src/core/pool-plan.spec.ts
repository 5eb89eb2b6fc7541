import {
  boundIdleMs,
  expectedMs,
  countIdleMax,
  countMissingWorkers,
  pickWorker,
  countStandbyWorkers,
  listExpiredWorkers,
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
  it('keeps many more bound workers than slots, and then stops the least recently used ones', () => {
    const many = Array.from({ length: countIdleMax(2) + 2 }, (_, n) => idle(`w${n}`, `job ${n}`, n));
    expect(listSurplusWorkers(workers, 1)).toEqual([]);
    expect(listSurplusWorkers([...many, idle('f1', undefined, 0)], 2)).toEqual(['w1', 'w0']);
  });
  it('takes surplus workers from the user who has the most', () => {
    const ofAnn = { ...idle('of ann', 'a', 0), owner: 'ann' };
    const ofEve = Array.from({ length: countIdleMax(2) }, (_, n) => ({
      ...idle(`w${n}`, `${n}`, n + 1),
      owner: 'eve',
    }));
    expect(listSurplusWorkers([ofAnn, ...ofEve], 2)).toEqual(['w0']);
  });
  it('counts a worker by its share of a slot', () => {
    const halves = Array.from({ length: 2 * countIdleMax(2) }, (_, n) => ({ ...idle(`w${n}`, 'a', n), share: 0.5 }));
    expect(listSurplusWorkers(halves, 2)).toEqual([]);
  });
  it('stops bound workers that were idle for too long, but no fresh ones', () => {
    expect(listExpiredWorkers(workers, 5 + boundIdleMs)).toEqual(['a1', 'a2']);
    expect(listExpiredWorkers([idle('f1', undefined, 0)], 1e9)).toEqual([]);
  });
  it('keeps the worker of an open job for longer', () => {
    const kept = { ...idle('o1', 'o', 0), keepMs: 5 * boundIdleMs };
    expect(listExpiredWorkers([kept], 2 * boundIdleMs)).toEqual([]);
    expect(listExpiredWorkers([kept], 5 * boundIdleMs)).toEqual(['o1']);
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
