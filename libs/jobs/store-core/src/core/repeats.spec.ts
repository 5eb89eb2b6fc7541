import type { Repeat } from '@das/contracts';
import { addRepeats } from './repeats.js';

const repeat = (from: number, to: number, change: Partial<Repeat> = {}): Repeat => ({
  kind: 'map',
  from,
  to,
  cause: 'lost',
  ...change,
});

it('adds only the items and steps that have not run again before', () => {
  const started = [repeat(0, 6), repeat(5, 8), repeat(2, 3, { kind: 'reduce' })];
  expect(addRepeats(started, [repeat(2, 3, { cause: 'retry' })], { byCause: { retry: 1 } })).toEqual({
    added: [repeat(0, 2), repeat(3, 6), repeat(6, 8), started[2]],
    counts: { byCause: { retry: 1, lost: 7 }, steps: 1 },
  });
});
