import { checkEffects, isExpelledByKill, listInterrupted } from './effects.js';

const check = (nodes: string[], { isMoved = true, interrupted = [] as number[] } = {}) =>
  checkEffects([{ item: 7, nodes, isMoved }], new Set(interrupted), ['lab']);
const clean = { violations: [], excused: [] };

it('reads the interrupted items from the notes', () => {
  const notes = 'note: item 11 was interrupted and runs again: item 3\nnote: items 5-40 may have run before';
  expect([...listInterrupted(notes)]).toEqual([11]);
});

it('excuses the idle slots of a copy only if it has left because of a killed worker', () => {
  const reasons = ['item 3 failed there: the worker process was killed by SIGKILL', 'an item has changed log/3'];
  expect(reasons.map((one) => isExpelledByKill(`note: lab left the job, because ${one}`, 'lab'))).toEqual([
    true,
    false,
  ]);
});

describe('checkEffects', () => {
  it('accepts an item that has run once', () => expect(check(['own'])).toEqual(clean));

  it('accepts a repeat only if the item was named', () => {
    expect(check(['own', 'own'], { interrupted: [7] })).toEqual(clean);
    expect(check(['own', 'lab'], { interrupted: [8] }).violations).toEqual([
      '1 items were repeated silently: 7 (own lab)',
    ]);
  });

  it('excuses a repeat only if all earlier runs were on a copy', () => {
    expect(check(['lab', 'own'])).toEqual({ violations: [], excused: [7] });
    expect(check(['lab', 'own', 'own']).violations).toHaveLength(1);
  });

  it('reports an item without a log, or whose input has not moved, even if it was named', () => {
    expect(check([]).violations).toEqual(['1 items have not completed: 7 ()']);
    expect(check(['own'], { isMoved: false, interrupted: [7] }).violations).toHaveLength(1);
  });
});
