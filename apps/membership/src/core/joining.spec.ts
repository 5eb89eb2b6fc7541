import { RoundTrips } from './round-trips.js';
import { BackOff } from './back-off.js';
import { isNewer } from './key-ring.js';

it('adopts only keys of a higher revision, and none without encryption', () => {
  const ring = { revision: 3, keys: ['k'] };
  expect([2, 3, 4].map((other) => isNewer(other, ring))).toEqual([false, false, true]);
  expect(isNewer(4, { revision: 0, keys: [] })).toBe(false);
});

it('doubles the pause after each failure, for a limited number of names', () => {
  const backOff = new BackOff(10, 2);
  const pauseAfter = (at: number, maxMs: number): number => {
    backOff.recordFailure('a', at, maxMs);
    let pause = 0;
    while (!backOff.isReady('a', at + pause)) pause += 1;
    return pause;
  };
  expect([pauseAfter(0, 35), pauseAfter(100, 35), pauseAfter(200, 35), pauseAfter(300, 5)]).toEqual([10, 20, 35, 10]);
  backOff.recordSuccess('a');
  expect(pauseAfter(400, 35)).toBe(10);
  for (const name of ['b', 'c']) backOff.recordFailure(name, 400, 35);
  expect(['a', 'b', 'c'].map((name) => backOff.isReady(name, 401))).toEqual([true, false, false]);
  backOff.clear();
  expect(backOff.isReady('b', 401)).toBe(true);
});

it('stores round-trip times of present members only, even if an ack arrives late', () => {
  const trips = new RoundTrips();
  const after = (act: () => void): number | undefined => (act(), trips.get('a'));
  expect([
    after(() => trips.recordProbe('a', 1)),
    after(() => trips.addMember('a')),
    after(() => trips.recordProbe('a', 2)),
    after(() => trips.removeMember('a')),
    after(() => trips.recordProbe('a', 3)),
    after(() => trips.addMember('a')),
  ]).toEqual([undefined, undefined, 2, undefined, undefined, undefined]);
});
