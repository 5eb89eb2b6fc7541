import type { FileChange } from '@das/contracts/file-protocol';
import { getName, getParent } from '@das/kernel';
import type { Disk, DiskEntry } from './dry-run.js';
import { FallbackError } from '@das/path-rules';
import { explainFailure } from './failure.js';
import { planReplay } from './plan.js';
import { type Step, divideIntoBatches } from '@das/local-workspaces';

const folder = { kind: 'folder' } as const;
const toSize = (bytes: number) => ({ identity: { inode: `${bytes}`, bytes: `${bytes}`, modifiedNs: '1' } });
const entries: Record<string, Partial<DiskEntry>> = {
  '/p': folder,
  '/p/a': {},
  '/p/d': folder,
  '/p/d/b': {},
  '/p/d/key': {},
  '/p/e': folder,
  '/p/e/config': {},
  '/p/empty': folder,
  '/p/link': { kind: 'link' },
  '/p/links': folder,
  '/p/links/a': { kind: 'link' },
  '/p/pipe': { kind: 'other' },
  '/p/twin': { links: 2 },
  '/p/setuid': { mode: 0o4755 },
  '/p/theirs': { isOwn: false },
  '/p/fixed': folder,
  '/p/mount': { ...folder, device: 2 },
  '/p/tmp': { ...folder, isOwn: false, mode: 0o1777 },
  '/p/tmp/theirs': { isOwn: false },
  '/p/staging': folder,
  '/p/closed.db': toSize(4_096),
  '/p/open.db': toSize(8_192),
  '/p/open.db-wal': {},
  '/p/queried.db': toSize(12_288),
  '/p/queried.db-wal': toSize(0),
  '/p/deleted.db-wal': {},
  '/home': folder,
  '/home/a': {},
};

const disk: Disk = {
  inspect(path) {
    const identity = { inode: path, bytes: '3', modifiedNs: '1' };
    const usual = { kind: 'file', links: 1, version: 'v1', device: 1, mode: 0o755, isOwn: true, identity } as const;
    const entry = entries[path] && { ...usual, ...entries[path] };
    const zone = path.startsWith('/p/') && !/\/key$|\/\.git|\/secret\/config/.test(path) ? 'work' : 'private';
    return { zone, entry, error: entry ? undefined : path.endsWith('/long') ? 'ENAMETOOLONG' : 'ENOENT' };
  },
  list: (path) =>
    path === '/p/staging'
      ? ['hidden']
      : Object.keys(entries).flatMap((one) => (getParent(one) === path ? getName(one) : [])),
  areApart: (...folders) => folders.includes('/p/mount'),
  beginsWith: () => false,
  isFull: (path) => path === '/p/mount',
  findDenial: (path) => (path === '/p/fixed' ? 'EACCES' : undefined),
};

const toPath = (name: string): string => (name.startsWith('/') ? name : `/p/${name}`);
const content = { set: {}, dataBytes: 1, bytes: 1, keptBytes: 0, attributes: [] };
const change = (kind: FileChange['kind'], name: string, more: object = {}) =>
  ({ kind, path: toPath(name), mode: 0o755, isFolder: false, ...content, ...more }) as FileChange;
const rename = (from: string, to: string) => change('rename', to, { from: toPath(from) });
const symlink = (name: string, target: string) => change('symlink', name, { target });
const rmdir = (name: string) => change('remove', name, { isFolder: true });
const plan = (log: FileChange[], host?: string): Step[] =>
  planReplay(log, disk, (index, best) => ({ path: `${host ?? best}/.s${index}`, ranges: [[0, 1]] }));

function findRefusal(log: FileChange[], host?: string): string | undefined {
  try {
    return void plan(log, host);
  } catch (error) {
    if (!(error instanceof FallbackError)) throw error;
    return error.fallback.kind === 'submitterDisk' ? error.fallback.detail : error.fallback.kind;
  }
}

describe('a database and its journal', () => {
  const pages = { bytes: 16_384 };

  it.each<[string, FileChange[]]>([
    ['a new write-ahead log', [change('create', 'closed.db-wal')]],
    ['a new rollback journal', [change('create', 'closed.db-journal')]],
    ['a new log of DuckDB', [change('append', 'closed.db.wal', { newMode: 0o644 })]],
    ['a new log of a database that the user has moved away', [change('create', 'moved.db-wal')]],
    ['a longer log', [change('append', 'open.db-wal')]],
    ['a new log of a changed database', [change('write', 'closed.db', pages), change('create', 'closed.db-wal')]],
    ['a new log of a renamed database', [rename('closed.db', 'n'), change('create', 'n-wal')]],
    ['a database that has changed without its log', [change('write', 'open.db', pages)]],
    ['a new database next to an old log', [change('create', 'deleted.db', pages)]],
  ])('do not return separately: %s', (_, log) => expect(findRefusal(log)).toBe('shared'));

  it.each<[string, FileChange[]]>([
    ['the part has created both', [change('create', 'n', pages), change('create', 'n-wal')]],
    ['the part has removed the log', [change('write', 'open.db', pages), change('remove', 'open.db-wal')]],
    ['a query has left an empty log', [change('create', 'closed.db-wal', { bytes: 0, dataBytes: 0 })]],
    ['the old log is empty', [change('write', 'queried.db', pages)]],
    ['only the name resembles a journal', [change('create', 'a-journal'), change('create', 'n-journal')]],
  ])('return if %s', (_, log) => expect(findRefusal(log)).toBeUndefined());
});

it.each<[string, FileChange[], string | undefined]>([
  [
    'finds what it has seen',
    [change('expect', 'a', { seen: 'v1' }), change('expect', 'd', { seen: 'folder' }), change('expect', 'n')],
    undefined,
  ],
  ['has seen another version', [change('expect', 'a', { seen: 'v0' })], 'changed'],
  ['has seen a free name', [change('expect', 'a')], 'changed'],
  ['guesses a version outside the work', [change('expect', '/home/a', { seen: 'v1' })], 'write'],
  ['creates a file outside the work', [change('create', '/home/n')], 'write'],
  ['moves a file into the work', [rename('/home/a', 'n')], 'write'],
  ['moves a file out of the work', [rename('a', '/home/n')], 'write'],
  ['renames a folder with a credential', [rename('d', 'n')], 'write'],
  ['renames a folder so that a file in it is no work', [rename('e', 'secret')], 'write'],
  ['renames a new folder to .git', [change('folder', 'n'), rename('n', '.git')], 'write'],
  ['renames a folder with a name that the rules hide', [rename('staging', 'n')], 'changed'],
  ['renames a folder into itself', [rename('e', 'e/n')], 'changed'],
  ['renames a missing file', [rename('n', 'm')], 'changed'],
  ['renames a file over a folder', [rename('a', 'empty')], 'changed'],
  ['renames a folder over an empty one', [rename('e', 'empty'), change('remove', 'empty/config')], undefined],
  ['renames across devices', [rename('a', 'mount/a')], 'EXDEV'],
  ['creates a folder on a full disk', [change('folder', 'mount/n')], 'ENOSPC'],
  ['replaces an input with a link to a key', [symlink('a', '/home/a')], 'unsupported'],
  ['makes a link to an old file of the work', [symlink('n', 'd/key')], 'unsupported'],
  ['makes a link to a missing file', [symlink('n', 'm')], 'unsupported'],
  ['makes a link to a file that it has only moved', [rename('a', 'm'), symlink('n', 'm')], 'unsupported'],
  ['makes a link to an old folder that it claims to create', [change('folder', 'd'), symlink('n', 'd')], 'unsupported'],
  ['makes a link that leaves through an old link', [change('create', 'm'), symlink('n', 'link/../m')], 'unsupported'],
  [
    'makes a link that leaves a folder which a later part can replace',
    [change('folder', 'f'), change('create', 'm'), symlink('n', 'f/../m')],
    'unsupported',
  ],
  ['makes links to its own file', [symlink('e/n', '../m'), symlink('m', '/p/o'), change('create', 'o')], undefined],
  ['makes a link to its own folder', [change('folder', 'm'), symlink('n', './m/')], undefined],
  [
    'moves its link away from its target',
    [change('folder', 'e/n'), change('create', 'e/a'), symlink('e/n/s', '../a'), rename('e/n', 'n')],
    'unsupported',
  ],
  [
    'moves its link to its target only later',
    [symlink('e/s', '../a'), rename('e', 'empty/e'), change('create', 'empty/a')],
    'unsupported',
  ],
  ['links to an old link, and replaces that later', [symlink('n', 'link'), change('create', 'link')], 'unsupported'],
  ['moves a link', [rename('link', 'a')], 'unsupported'],
  ['moves a folder with a link', [rename('links', 'empty/n')], 'unsupported'],
  ['writes through a link', [change('create', 'link/n')], 'changed'],
  ['writes through its own link', [change('symlink', 'n', { target: '/home' }), change('create', 'n/a')], 'changed'],
  ['writes into a link', [change('write', 'link')], 'changed'],
  ['sets the mode of a link', [change('attributes', 'link', { set: { mode: 0o777 } })], 'unsupported'],
  ['sets the setgid bit of a file', [change('create', 'n', { set: { mode: 0o2755 } })], 'unsupported'],
  ['writes into a setuid file, whose bit root keeps', [change('write', 'setuid')], 'unsupported'],
  ['links to no new file', [change('folder', 'n'), change('link', 'm', { file: 0 })], 'unsupported'],
  ['links to a new file', [change('create', 'n'), change('link', 'm', { file: 0 })], undefined],
  ['writes into a file with another hard link', [change('append', 'twin')], 'unsupported'],
  ['keeps more than a file has', [change('write', 'a', { keptBytes: 4, bytes: 4 })], 'changed'],
  ['appends to a file that is gone', [change('append', 'n')], 'changed'],
  ['removes a file that it has written', [change('write', 'a'), change('remove', 'a')], 'unsupported'],
  ['uses a folder after it has set its mode', [change('attributes', 'e'), change('create', 'e/n')], 'changed'],
  ['removes a folder with content', [rmdir('e')], 'changed'],
  ['removes a missing file', [change('remove', 'n')], 'changed'],
  ['removes a pipe', [change('remove', 'pipe')], 'unsupported'],
  ['removes a mount point', [rmdir('mount')], 'EBUSY'],
  ['removes a file of another user in a sticky folder', [change('remove', 'tmp/theirs')], 'EPERM'],
  ['sets the time of a missing file', [change('attributes', 'n')], 'changed'],
  ['sets the mode of a file of another user', [change('attributes', 'theirs')], 'EPERM'],
  ['appends to a file of another user', [change('append', 'theirs')], undefined],
  ['lacks the right for a folder', [change('create', 'fixed/n')], 'EACCES'],
  ['uses a name that is too long', [change('folder', 'long')], 'ENAMETOOLONG'],
  ['creates a folder where a file is', [change('folder', 'a')], 'changed'],
])('a log that %s', (_, log, refusal) => expect(findRefusal(log)).toBe(refusal));

it('refuses a log whose staged file is no longer on the way to its path', () =>
  expect(findRefusal([change('create', 'n')], '/p/gone')).toBe('changed'));

it('uses an existing folder, and follows a staged file through the rename of its folder', () => {
  const log = [change('folder', 'd'), rename('e', 'n'), change('folder', 'n/m'), change('create', 'n/m/f')];
  expect(plan(log)).toMatchObject([{ kind: 'rename' }, { kind: 'folder' }, { kind: 'place', staged: '/p/n/.s3' }]);
});

it.each<[string, FileChange[], number[]]>([
  [
    'independent steps',
    [
      change('folder', 'n'),
      change('create', 'n/f'),
      change('remove', 'e/config'),
      rmdir('e'),
      change('attributes', 'n'),
    ],
    [5],
  ],
  ['a name that is used again', [rename('a', 'n'), change('create', 'a')], [1, 1]],
  ['a renamed folder', [change('create', 'm'), rename('e', 'n'), change('create', 'k')], [1, 1, 1]],
  [
    'a folder that loses a right',
    [change('create', 'e/n'), change('attributes', 'e', { set: { mode: 0o500 } })],
    [1, 1],
  ],
])('the batches of %s', (_, log, sizes) =>
  expect(divideIntoBatches(plan(log)).map((batch) => batch.length)).toEqual(sizes),
);

it('a failure names the remaining steps and their staged files', () => {
  const steps = plan([
    change('folder', 'n'),
    rename('theirs', 'm'),
    change('remove', 'twin'),
    change('create', 'f'),
    change('write', 'a'),
    change('append', 'log', { newMode: 0o644 }),
    change('attributes', 'n'),
  ]);
  expect(explainFailure(steps, 5, 'no space')).toBe(
    'the items have run, but only 5 of their 7 changes were made, because the next one has failed (no space). These remain: ' +
      'append the first 1 bytes of /p/.s5 to /p/log; set the mode or the times of /p/n',
  );
  expect(explainFailure(steps, undefined, 'EIO')).toMatch(
    /may remain: create the folder.*\/p\/\.s3 to \/p\/f.*2 more$/,
  );
});
