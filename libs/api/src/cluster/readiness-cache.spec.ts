import { ReadinessCache } from './readiness-cache.js';

it('computes the readiness at most once per second after the node was ready', async () => {
  let now = 0;
  const results = [['starting'], [], ['store']];
  const cache = new ReadinessCache({ monotonic: () => now }, async () => results.shift() ?? ['too often']);
  expect(await Promise.all([cache.read(), cache.read()])).toEqual([['starting'], ['starting']]);
  expect([await cache.read(), await cache.read()]).toEqual([[], []]);
  now = 1_000;
  expect([await cache.read(), await cache.read()]).toEqual([['store'], ['store']]);
});
