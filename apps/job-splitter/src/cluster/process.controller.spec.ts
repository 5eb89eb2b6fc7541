import { FakeClock } from '@das/testing';
import { ReadinessCache } from './process.controller.js';

it('computes the readiness at most once per second after the node was ready', async () => {
  const clock = new FakeClock();
  const results = [['starting'], [], ['store']];
  const cache = new ReadinessCache(clock, async () => results.shift() ?? ['too often']);
  expect(await Promise.all([cache.read(), cache.read()])).toEqual([['starting'], ['starting']]);
  expect(await cache.read()).toEqual([]);
  expect(await cache.read()).toEqual([]);
  await clock.advanceAsync(1_000);
  expect(await cache.read()).toEqual(['store']);
  expect(await cache.read()).toEqual(['store']);
});
