import type { FileChange } from '@das/contracts';
import { type Target, findConflict } from './conflicts.js';

const write: FileChange = { kind: 'file', path: '/p/a', mode: 0o644, bytes: 1 };
const replace: FileChange = { ...write, seen: 'v1' };
const mkdir: FileChange = { kind: 'folder', path: '/p/a', mode: 0o755 };
const remove: FileChange = { kind: 'removal', path: '/p/a', seen: 'v1' };
const free: Target = { zone: 'work', entry: undefined, isOwn: true, canBeCreated: true, history: 'new' };
const has = (changes: Partial<Target['entry']> = {}) => ({
  entry: { kind: 'file', links: 1, version: 'v1', ...changes } as const,
});

it.each<[string, FileChange, Partial<Target>, string | undefined]>([
  ['a new file', write, {}, undefined],
  ['a file that is as the node saw it', replace, has(), undefined],
  ['a folder that has appeared', mkdir, has({ kind: 'folder' }), undefined],
  ['the removal of a file of another user', remove, { ...has(), isOwn: false }, undefined],
  ['a repeated return', replace, { ...has(), history: 'repeated' }, undefined],
  ['software', write, { zone: 'software' }, 'write'],
  ['a file that has appeared', write, has(), 'changed'],
  ['a file that another part has returned meanwhile', write, { ...has(), history: 'repeated' }, 'shared'],
  ['a file that another part has returned before', replace, { ...has(), history: 'returned' }, 'shared'],
  ['a file that has changed', replace, has({ version: 'v2' }), 'changed'],
  ['a file that has disappeared', replace, {}, 'changed'],
  ['a file without a folder', write, { canBeCreated: false }, 'changed'],
  ['the removal of nothing', { kind: 'removal', path: '/p/a' }, {}, 'changed'],
  ['a folder in place of a file', { ...mkdir, seen: 'v1' }, has(), 'unsupported'],
  ['a file in place of a folder', replace, has({ kind: 'folder' }), 'unsupported'],
  ['a pipe', replace, has({ kind: 'other' }), 'unsupported'],
  ['several hard links', replace, has({ links: 2 }), 'unsupported'],
  ['a file of another user', replace, { ...has(), isOwn: false }, 'unsupported'],
])('decides on %s', (_, change, target, expected) =>
  expect(findConflict(change, { ...free, ...target })?.kind).toBe(expected),
);
