import { parseJobId } from '@das/kernel';
import { FakeClock } from '@das/testing';
import { RecentAborts } from './recent-aborts.js';

const job = parseJobId('j');
const part = { job, from: 2, to: 11 };

it('lists each aborted item of a part once and in order, until its client no longer repeats the request', () => {
  const clock = new FakeClock();
  const aborts = new RecentAborts(clock);
  aborts.add(job, [11, 10, 1, 3]);
  aborts.add(parseJobId('other'), [4]);
  clock.advance(9_999);
  aborts.add(job, [3, 2]);
  expect(aborts.list(part)).toEqual([2, 3, 10]);
  clock.advance(1);
  expect(aborts.list(part)).toEqual([2, 3]);
});

it('forgets the oldest request if it gets too many', () => {
  const aborts = new RecentAborts(new FakeClock());
  aborts.add(job, [2]);
  for (let count = 0; count < 256; count++) aborts.add(job, [3]);
  expect(aborts.list(part)).toEqual([3]);
});
