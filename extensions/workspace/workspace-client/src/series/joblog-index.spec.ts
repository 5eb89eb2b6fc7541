import { countLostJobs, countsByValue } from './joblog-index.js';
import type { FoundMember } from './members.js';

const stamp = { bytes: 100, head: 'a' };
const toMember = (log: object | undefined, isComplete = false, continuesLog = true) =>
  ({ log, localRecord: { ending: { isComplete }, series: { continuesLog } } }) as FoundMember;
const complete = toMember(stamp, true);
const killed = toMember(undefined);

it.each([
  ['has lost its first line', true, ['run'], false, complete],
  ['has lost a line of another program', false, [''], false, complete],
  ['has lost a line, and has one of another program', false, ['run'], true, complete],
  ['has lost a line, and has one of a killed client', true, ['run'], true, killed],
])('a log that %s counts by value: %s', (_, expected, removed, hasNewLines, newest) =>
  expect(countsByValue({ stamp: { bytes: 50, head: 'b' }, removed, hasNewLines }, [newest])).toBe(expected),
);

it.each([
  ['a complete job', 0, [complete, killed]],
  ['a cancelled job', 1, [toMember(stamp), killed]],
  ['a closed output and a kill', 2, [toMember({ ...stamp, lacksLines: true }, true), killed, complete]],
  ['a killed job that has emptied the log', 1, [toMember(undefined, false, false), killed]],
])('after %s, the lines of %d jobs can be missing', (_, count, members) =>
  expect(countLostJobs(members, stamp)).toBe(count),
);
