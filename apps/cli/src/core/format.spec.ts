import { formatDuration, formatNumber, formatProgress, formatTable } from './format.js';

it.each([
  [0, '0.0 s'],
  [840, '0.8 s'],
  [9_949, '9.9 s'],
  [9_960, '10 s'],
  [59_400, '59 s'],
  [185_000, '3 min 05 s'],
  [7_620_000, '2 h 07 min'],
])('%d ms are %s', (ms, text) => expect(formatDuration(ms)).toBe(text));

it.each([
  [0, '0'],
  [999, '999'],
  [1_234_567, '1,234,567'],
])('%d is %s', (value, text) => expect(formatNumber(value)).toBe(text));

it('a table can have more rows than a function can have arguments', () => {
  const rows = Array.from({ length: 200_000 }, () => ['a']);
  expect(formatTable(['NAME'], rows).split('\n')).toHaveLength(200_001);
});

it('a table has right-aligned numbers and left-aligned text', () => {
  expect(
    formatTable(
      ['NAME', 'N'],
      [
        ['a', 5],
        ['long', 12],
      ],
    ),
  ).toBe('NAME   N\na      5\nlong  12');
});

describe('the progress of a job', () => {
  const progress = { done: 1200, failed: 0, total: 5000, final: true, running: 8, etaMs: 12_000 };
  it('contains the percentage and the ETA', () =>
    expect(formatProgress(progress)).toBe('1,200/5,000 items (24 %), 8 running, ETA 12 s'));
  it('contains no percentage while items are still being added', () => {
    expect(formatProgress({ ...progress, final: false, etaMs: undefined })).toBe('1,200/5,000+ items, 8 running');
  });
  it('contains the number of failed items', () =>
    expect(formatProgress({ ...progress, failed: 3800 })).toContain('5,000/5,000 items (100 %), 3,800 failed'));
  it('contains the reason if nothing runs', () => {
    const waiting = 'The nodes that fit are drained: node-2.';
    expect(formatProgress({ ...progress, waiting })).not.toContain(waiting);
    expect(formatProgress({ ...progress, running: 0, etaMs: undefined, waiting })).toMatch(
      / 0 running\. The nodes .*2\.$/,
    );
  });
  it('names a node that fetches while parts run', () =>
    expect(formatProgress({ ...progress, waiting: 'lab is fetching.', isFetching: true })).toMatch(
      /12 s\. lab is fetching\.$/,
    ));
  it('contains no items if the job has none', () =>
    expect(formatProgress({ ...progress, done: 0, total: 0 })).toBe('8 running, ETA 12 s'));
});
