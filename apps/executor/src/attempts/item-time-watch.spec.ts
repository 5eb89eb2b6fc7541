import { FakeClock } from '@das/testing';
import { watchItemTime } from './item-time-watch.js';

it('gives an item its whole time if it runs again alone after its command has failed', () => {
  const clock = new FakeClock();
  const stopped: unknown[] = [];
  let startedUpTo = 10;
  const worker = { waitsForUs: false, readPosition: () => ({ item: 0, counter: 0, startedUpTo }) };
  const onExceeded = (item: unknown): number => stopped.push(item);
  watchItemTime(worker, clock, 1_000, onExceeded, () => false);
  clock.advance(5_000);
  startedUpTo = 1;
  clock.advance(1_000);
  expect(stopped).toEqual([]);
  clock.advance(100);
  expect(stopped).toEqual([0]);
});
