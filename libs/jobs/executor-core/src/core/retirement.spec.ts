import { decideRetirement } from './retirement.js';

describe('decideRetirement', () => {
  it.each([
    [undefined, 99, 'work'],
    [9_999, 99, 'work'],
    [10_000, 99, { stop: 'it had no work for 10 s' }],
    [undefined, 100, 'drain'],
    [0, 100, { stop: 'its time limit is near' }],
  ])('decides for a node that is idle for %s ms at the time %s', (idleForMs, now, expected) =>
    expect(decideRetirement({ idleMs: 10_000, drainAt: 100 }, idleForMs, now)).toEqual(expected),
  );

  it('never stops a node without rules', () => expect(decideRetirement({}, 1e12, 1e15)).toBe('work'));
});
