import { planLifetime } from './lifetime.js';

describe('planLifetime', () => {
  it.each([
    [{}, undefined, {}],
    [{ idleExit: '5m' }, undefined, { idleMs: 300_000 }],
    [{}, 3_600_000, { drainAfterMs: 3_240_000, stopAfterMs: 3_585_000 }],
    [{ timeLimit: '100s', drainTime: '30s' }, 3_600_000, { drainAfterMs: 70_000, stopAfterMs: 95_000 }],
  ])('plans %j in an allocation of %s ms', (options, leftMs, expected) =>
    expect(planLifetime(options, leftMs)).toEqual(expected),
  );

  it.each([
    [{ idleExit: '1s' }, /too short/],
    [{ timeLimit: 'soon' }, /not a duration/],
    [{ drainTime: '1m' }, /shorter than the time limit/],
    [{ drainTime: '1m', timeLimit: '1m' }, /shorter than the time limit/],
  ])('refuses %j', (options, message) => expect(() => planLifetime(options)).toThrow(message));
});
