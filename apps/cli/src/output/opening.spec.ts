import { FakeClock } from '@das/testing';
import { DeferredHeader } from './opening.js';

it('the first lines about a job appear after two seconds, with the latest progress', () => {
  const clock = new FakeClock();
  const lines: string[] = [];
  const opening = new DeferredHeader(clock);
  const add = (kind: string, line: string): void => opening.add(kind, () => void lines.push(line));
  add('job', 'job j-1');
  add('progress', '1/3');
  add('progress', '2/3');
  expect(lines).toEqual([]);
  clock.advance(2_000);
  add('progress', '3/3');
  expect(lines).toEqual(['job j-1', '2/3', '3/3']);
});
