import { FakeClock } from '@das/testing';
import type { RuntimeWorker } from '@das/workers';
import { watchSlice } from './slice-watch.js';

/** Watches a slice of one second. The returned function moves the worker, lets time pass, and returns the last reported end. */
function watch() {
  const clock = new FakeClock();
  let position: ReturnType<RuntimeWorker['readPosition']> = { item: 0, counter: 7 };
  const worker = { readPosition: () => position, waitsForUs: false };
  let begunUpTo: number | undefined;
  watchSlice(worker, clock, 1_000, (blockage) => (begunUpTo = blockage.begunUpTo));
  return (ms: number, moved: Partial<typeof position> = {}, waitsForUs = false) => {
    position = { ...position, ...moved };
    worker.waitsForUs = waitsForUs;
    clock.advance(ms);
    return begunUpTo;
  };
}

it('counts the slice from the time at which the worker has begun it', () => {
  const pass = watch();
  expect(pass(5_000)).toBeUndefined();
  expect(pass(1_000, { counter: 8 })).toBeUndefined();
  expect(pass(100)).toBe(1);
});

it('waits until one item has blocked the worker for some time', () => {
  const pass = watch();
  pass(1_000, { counter: 8 });
  expect(pass(400, { item: 5 })).toBeUndefined();
  expect(pass(100)).toBe(6);
});

it('waits while a worker with several items can still get input or a permit', () => {
  const pass = watch();
  expect(pass(5_000, { counter: 8, startedUpTo: 3 }, true)).toBeUndefined();
  expect(pass(500, { startedUpTo: 4 })).toBe(4);
});
