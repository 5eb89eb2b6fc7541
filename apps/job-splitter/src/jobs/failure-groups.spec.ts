import type { Failure } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { type FailedPart, FailureGroups } from './failure-groups.js';

const python = (line: number, message = 'ValueError: no') => ({
  code: 'ITEM_RAISED',
  message,
  traceback: `Traceback (most recent call last):\n  File "job.py", line 9, in map\n  File "job.py", line ${line}, in f\n${message}`,
});
const part = (item: number, failure: Failure): FailedPart => ({
  part: `map:${item}-${item + 1}` as FailedPart['part'],
  kind: 'map',
  from: item,
  to: item + 1,
  tries: 0,
  state: 'failed',
  failure: { ...failure, item, node: parseNodeId('node-1') },
  attempts: [{ attempt: 1, node: parseNodeId('node-1'), term: 1, state: 'committed', startedAt: 5, endedAt: 9 }],
});
const group = (...failures: Failure[]) => {
  const groups = new FailureGroups();
  failures.forEach((failure, item) => groups.add(part(item, failure)));
  return groups.listLargest().map(({ code, error, items, first }) => [code, error, items, first.item]);
};

describe('failures', () => {
  it('form one group for each code, exception and raising line, the largest first', () => {
    const timeout = { code: 'ITEM_TIMEOUT', message: 'item 3: no progress for 10 s' };
    const other = { ...timeout, message: 'item 4: no progress for 10 s' };
    expect(group(python(3), python(4), python(3, 'KeyError: 1'), timeout, other)).toEqual([
      ['ITEM_TIMEOUT', undefined, 2, 3],
      ['ITEM_RAISED', 'ValueError', 1, 0],
      ['ITEM_RAISED', 'ValueError', 1, 1],
      ['ITEM_RAISED', 'KeyError', 1, 2],
    ]);
  });

  it.each([
    ['aaa', undefined],
    ['aaba', 'aaba'],
    ['abcdefg', 'abcde'],
    ['aaaaaab', 'aaaaa'],
  ])('have the message of each listed item only if their messages differ: %s', (names, listed) => {
    const toMessage = (name: string): string => `ValueError: ${name}`;
    const groups = new FailureGroups();
    for (const [item, name] of names.split('').entries()) groups.add(part(item, python(3, toMessage(name))));
    expect(groups.listLargest().map(({ messages }) => messages)).toEqual([listed?.split('').map(toMessage)]);
  });

  it('in JavaScript are grouped by their first stack frame', () => {
    const thrown = (at: string) => ({
      code: 'ITEM_RAISED',
      message: 'TypeError: no',
      traceback: `at f (${at})\n at g (x.js:9:1)`,
    });
    expect(group(thrown('job.js:1:2'), thrown('job.js:1:2'), thrown('job.js:7:2'))).toHaveLength(2);
  });

  it('of a command are grouped by exit code and reason, without the names and numbers in it', () => {
    const ended = (code: number, words: string, itemText = 'x') => ({
      code: 'COMMAND_FAILED',
      message: `the command ended with exit code ${code}: ${words}`,
      traceback: `${words}\n  --> input:${words.length}:1`,
      itemText,
    });
    const groups = group(
      ended(1, '/files/0/a b.mp4: Invalid data found'),
      ended(1, '/files/1/c.mp4: Invalid data found'),
      ended(1, 'write(): Input/output error'),
      ended(2, 'write(): Input/output error'),
      ended(1, "no customer Ann Lee in `a b' at line 7 of /x/a.db", 'Ann Lee'),
      ended(1, "no customer e in `c' at line 12 of b.db", 'e'),
    );
    expect(groups.map(([, , items, first]) => [items, first])).toEqual([
      [2, 0],
      [2, 4],
      [1, 2],
      [1, 3],
    ]);
  });

  it('of a step come first, and report when and where they happened', () => {
    const groups = new FailureGroups();
    groups.add(part(4, python(3)));
    const step = { ...part(0, python(3)), part: 'gather:0-1' as FailedPart['part'], kind: 'gather' as const };
    groups.add(step);
    expect(groups.listLargest()).toMatchObject([
      { items: 0, first: { part: 'gather:0-1', node: 'node-1', at: 9 } },
      { items: 1, first: { item: 4 } },
    ]);
  });
});
