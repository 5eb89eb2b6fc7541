import type { FileChange, FileEntry } from '@das/contracts/file-protocol';
import type { FolderStates, HostEntry } from './changes.js';
import { discardInputChanges, listChangedInputs, listChangedPaths, restoreInputs } from './copies.js';

describe('a transfer folder', () => {
  const placed: HostEntry = { kind: 'file', bytes: 1, mode: 0o644, links: 1, inode: 1n, modifiedNs: 1n, changedNs: 1n };
  const changed = { ...placed, changedNs: 2n };
  const states: FolderStates = {
    before: new Map(
      ['/same', '/gone', '/copy', '/other'].map((path) => [path, { path, entry: {} as FileEntry, placed }]),
    ),
    after: new Map(Object.entries({ '/same': placed, '/copy': changed, '/other': changed, '/new': changed })),
    periodNs: [1n, 2n],
    clockOffsetNs: 0n,
  };

  it('asks only about the inputs that remain and differ', () => {
    expect(listChangedInputs(states)).toEqual(['/copy', '/other']);
  });

  it('gets back its removed files and its copies', () => {
    expect(Object.fromEntries(restoreInputs(states, new Set(['/copy'])).after)).toEqual({
      '/same': placed,
      '/gone': placed,
      '/copy': placed,
      '/other': changed,
      '/new': changed,
    });
  });
});

describe('the log of a mount', () => {
  const create = (path: string): FileChange => ({
    kind: 'create',
    path,
    bytes: 1,
    dataBytes: 1,
    set: {},
    attributes: [],
  });
  const log: FileChange[] = [
    { kind: 'expect', path: '/copy', seen: 'v' },
    { kind: 'expect', path: '/new' },
    { kind: 'remove', path: '/gone', isFolder: false },
    create('/copy'),
    create('/new'),
    { kind: 'link', path: '/of-copy', file: 3 },
    { kind: 'link', path: '/of-new', file: 4 },
  ];

  it('asks about no name that was free', () => {
    expect(listChangedPaths(log.slice(0, 5))).toEqual(['/copy']);
  });

  it('loses its removals and the changes of its copies, and its hard links keep their content', () => {
    const entries = log.map((change, content) => ({ change, content }));

    expect(discardInputChanges(entries, new Set(['/copy']))).toEqual([
      entries[1],
      entries[4],
      { change: create('/of-copy'), content: 3 },
      { change: { kind: 'link', path: '/of-new', file: 1 }, content: 6 },
    ]);
  });
});
