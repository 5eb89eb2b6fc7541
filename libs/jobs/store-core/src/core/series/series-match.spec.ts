import { NumberMatch, SeriesMatch } from './series-match.js';

/** Each word is an item, and each letter a line. A capital letter marks an earlier item that is done. The newest job comes first. */
function compare(items: string, ...jobs: string[]) {
  const match = new SeriesMatch();
  const copied: string[] = [];
  for (const item of items.split(' ')) match.addItem([...item]);
  for (const words of jobs.map((job) => job.split(' '))) {
    match.beginJob();
    words.forEach((word, at) => match.claim(at, [...word.toLowerCase()]));
    words.forEach((word, at) => word !== word.toLowerCase() && match.finish(at) !== undefined && copied.push(word));
  }
  const { isDone, mixed } = match.listDone();
  return { match, copied, mixed, done: isDone.join('') };
}

it.each([
  ['keeps the done items, wherever they are now', 'c b a', ['A b C'], '101'],
  ['lets the newest job with an item decide', 'a b c', ['b', 'A B'], '100'],
  ['counts equal items as often as they occur', 'a a a', ['A A'], '110'],
  ['uses no result of equal items twice', 'a a a', ['A', 'A a a'], '100'],
  ['ignores the further occurrences of an earlier item', 'a', ['a A'], '0'],
  ['compares groups line by line', 'ab cd', ['A BC D'], '11'],
])('%s', (_, items, jobs, done) => expect(compare(items, ...jobs).done).toBe(done));

it('copies only the result of a group with exactly the same lines', () =>
  expect(compare('ab cd ef gh', 'AB DC EFX G H').copied).toEqual(['AB']));

it('finds a group of which only some lines are done, and cuts the groups again', () => {
  const { match, mixed } = compare('xab cde fg', 'ABC de');
  expect(mixed).toBe(0);
  expect(match.regroup()).toEqual([0, 1, 4, 6]);
});

it('says which items run again, and which ones no job has decided', () => {
  const { match } = compare('x b a', 'A b');
  expect([0, 1, 2].map((earlier) => match.findRepeat(earlier))).toEqual([undefined, 1, undefined]);
  expect([0, 1, 3].map((item) => match.isUndecided(item))).toEqual([true, false, false]);
  expect(match.findUnfinished()).toBe(1);
  expect(match.hasClaims).toBe(true);
  expect(match.isComplete).toBe(false);
  expect(match.finish(0)).toBeUndefined();
  expect(compare('a', 'A').match.findUnfinished()).toBeUndefined();
});

it('keeps each number of a retry once', () => {
  const match = new NumberMatch(2);
  expect([1, 1, 2].map((item) => match.finish(item))).toEqual([1, undefined, undefined]);
  expect(match.findRepeat(0)).toBe(0);
  expect(match.listDone().isDone.join('')).toBe('01');
});
