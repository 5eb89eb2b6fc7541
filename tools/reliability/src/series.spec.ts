import { checkSeries } from './series.js';

const check = (events: string, files: Record<string, string> = { a: '+a' }) =>
  checkSeries(['a'], events.replaceAll('; ', '\n'), files);
const named = 'note: item 1 was interrupted: a';

describe('a series', () => {
  it.each([
    'start a',
    'start a; $ run; asks a; $ retry; start a',
    `start a; ${named}; start a`,
    'start a; start a; note: item 1 was interrupted and runs again: a',
  ])('may have the events: %s', (events) => expect(check(events)).toEqual([]));

  it.each([
    'asks a; start a; start a',
    'start a; $ run; asks a; refused; $ retry; start a',
    `start a; ${named}; $ run; asks a; start a; start a`,
  ])('has a silent repeat with the events: %s', (events) =>
    expect(check(events)).toEqual(['1 inputs were repeated silently: a']),
  );

  it('must process each input, and leave no archive empty', () => {
    expect(check('start a', { 'a.gz': 'a' })).toEqual([]);
    expect(check('', { a: 'a' })).toEqual(['1 inputs were not processed: a']);
    expect(check('start a', { 'a.gz': '' })).toEqual(['1 inputs have an empty archive: a']);
  });
});
