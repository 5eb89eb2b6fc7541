import { checkEffects, listInterrupted } from './effects.js';

const check = (nodes: string[], { isMoved = true, interrupted = [] as number[] } = {}) =>
  checkEffects([{ item: 7, nodes, isMoved }], new Set(interrupted));

it('reads the interrupted items from the notes', () => {
  const notes = 'note: item 11 was interrupted and runs again: item 3\nnote: items 5-40 may have run before';
  expect([...listInterrupted(notes)]).toEqual([11]);
});

describe('checkEffects', () => {
  it('accepts an item that has run once', () => expect(check(['own'])).toEqual([]));

  it('accepts a repeat only if the item was named', () => {
    expect(check(['own', 'own'], { interrupted: [7] })).toEqual([]);
    expect(check(['own', 'lab'], { interrupted: [8] })).toEqual(['1 items were repeated silently: 7 (own lab)']);
  });

  it('reports an item without a log, or whose input has not moved, even if it was named', () => {
    expect(check([])).toEqual(['1 items have not completed: 7 ()']);
    expect(check(['own'], { isMoved: false, interrupted: [7] })).toHaveLength(1);
  });
});
