import type { JobView } from '@das/contracts';
import { formatChangeable, parseChanges } from './changes.js';

describe('the words of das job set', () => {
  const parse = (words: string) => parseChanges('j-1', words.split(' '));

  it('have the units of the flags', () =>
    expect(parse('priority=200 jobs=50% rate=50/s tolerate=5% deadline=3h')).toEqual({
      priority: 200,
      concurrency: '50%',
      rate: '50/s',
      tolerate: '5%',
      deadlineMs: 10_800_000,
    }));

  it('remove a limit with none', () =>
    expect(parse('rate=none jobs=none deadline=none')).toEqual({ rate: null, concurrency: null, deadlineMs: null }));

  it.each([
    ['priority', '"priority" has no value'],
    ['rate=fast', '"fast" is not a rate'],
    ['tolerate=all', '"all" is not valid'],
    ['rate=1/s rate=2/s', 'rate is given twice'],
    ['memory=2G', 'memory cannot change while a job runs'],
    ['speed=2', '"speed" is not an option'],
  ])('refuse %s', (words, message) => expect(() => parse(words)).toThrow(message));

  it('are printed in the same form', () => {
    const options = { priority: 100, tolerate: 0, deadlineMs: 60_000 };
    expect([{ options }, {}].map((job) => formatChangeable(job as JobView))).toEqual([
      'priority=100 deadline=1m',
      undefined,
    ]);
  });
});
