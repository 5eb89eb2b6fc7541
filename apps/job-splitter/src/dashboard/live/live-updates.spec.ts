import { FakeClock } from '@das/testing';
import { LiveUpdates } from './live-updates.js';

it('all pages are updated every second, or every two seconds if every slot has been busy for 30 s', () => {
  const clock = new FakeClock();
  const state = { isFull: false };
  const updates = new LiveUpdates(clock, state);
  const counts = [0, 0];
  const stops = counts.map((_, i) =>
    updates.add({
      update: async () => {
        counts[i]! += 1;
      },
    }),
  );
  expect(counts).toEqual([1, 1]);
  clock.advance(4_000);
  expect(counts).toEqual([5, 5]);
  state.isFull = true;
  clock.advance(30_000);
  expect(counts).toEqual([35, 35]);
  clock.advance(4_000);
  expect(counts).toEqual([37, 37]);
  stops[0]!();
  state.isFull = false;
  clock.advance(1_000);
  expect(counts).toEqual([37, 38]);
  stops[1]!();
  clock.advance(4_000);
  expect(counts).toEqual([37, 38]);
});
