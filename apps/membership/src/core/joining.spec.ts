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
  expect(pauseAfter(0, 35)).toBe(10);
  expect(pauseAfter(100, 35)).toBe(20);
  expect(pauseAfter(200, 35)).toBe(35);
  expect(pauseAfter(300, 5)).toBe(10);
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
  expect(after(() => trips.recordProbe('a', 1))).toBeUndefined();
  expect(after(() => trips.addMember('a'))).toBeUndefined();
  expect(after(() => trips.recordProbe('a', 2))).toBe(2);
  expect(after(() => trips.removeMember('a'))).toBeUndefined();
  expect(after(() => trips.recordProbe('a', 3))).toBeUndefined();
  expect(after(() => trips.addMember('a'))).toBeUndefined();
});
