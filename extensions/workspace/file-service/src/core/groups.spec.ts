import type { FileChange } from '@das/contracts/file-protocol';
import { type UsedNames, listUsedNames, mayJoinGroup } from './groups.js';

const remove = (path: string): FileChange => ({ kind: 'remove', path, isFolder: false });
const folder = (path: string): FileChange => ({ kind: 'folder', path, mode: 0o755 });
/** Returns the sizes of the first group and of the rest. */
function divide(changes: FileChange[]): number[] {
  const group: Array<{ names: UsedNames }> = [];
  for (const part of changes.map((change) => ({ names: listUsedNames([change]) })))
    if (mayJoinGroup(group, part)) group.push(part);
  return [group.length, changes.length - group.length];
}

it.each<[string, FileChange, FileChange]>([
  ['change neighbours', remove('/p/a'), remove('/p/ab')],
  ['create one folder', folder('/p/d'), folder('/p/d')],
  ['expect and fill a folder', { kind: 'expect', path: '/p', seen: 'folder' }, remove('/p/a')],
])('joins parts that %s', (_, one, other) => expect(divide([one, other])).toEqual([2, 0]));

it.each<[string, FileChange, FileChange]>([
  ['change one file', remove('/p/a'), remove('/p/a')],
  ['spell one name differently', remove('/p/\u00e9'), remove('/p/E\u0301')],
  ['expect and use a free name', { kind: 'expect', path: '/p/d' }, folder('/p/d')],
  ['move and fill a folder', { kind: 'rename', from: '/p/d', path: '/p/e' }, remove('/p/d/x/a')],
])('separates parts that %s', (_, one, other) =>
  expect([divide([one, other]), divide([other, one])].flat()).toEqual([1, 1, 1, 1]),
);

it('limits a group', () => expect(divide(Array.from({ length: 65 }, () => folder('/p')))).toEqual([64, 1]));

it('keeps few names of a log with very many folders, and lets it commit alone', () => {
  const names = listUsedNames(Array.from({ length: 5_000 }, (_, at) => remove(`/p/${at}/a`)));
  expect(names.shared.size).toBe(1);
  expect(mayJoinGroup([{ names }], { names: listUsedNames([folder('/q')]) })).toBe(false);
});
