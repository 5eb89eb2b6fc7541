import type { FallbackReason } from '@das/contracts';
import type { FileEntry } from '@das/contracts/file-protocol';
import { suggestReturn } from '@das/path-rules';
import type { FolderStates, HostEntry, PlacedInput } from './changes.js';
import { concernsUnnamedFile, listKeptChanges } from './kept-files.js';

const placed: HostEntry = { kind: 'file', bytes: 1, mode: 0o4644, links: 1, inode: 1n, modifiedNs: 1n, changedNs: 1n };
const sent: PlacedInput = { path: '', entry: {} as FileEntry, placed };
const states: FolderStates = {
  before: new Map<string, PlacedInput>(
    Object.entries({ '/p/unnamed': sent, '/p/named': { ...sent, mayChange: true as const } }),
  ),
  after: new Map<string, HostEntry>(
    Object.entries({
      '/p/named': placed,
      '/p/d/new': placed,
      '/p/link': { ...placed, kind: 'link' as const },
      '/far': placed,
    }),
  ),
  periodNs: [1n, 2n],
  clockOffsetNs: 0n,
};

it.each<[FallbackReason, boolean]>([
  [{ kind: 'changed', path: '/p/other', detail: 'unsent' }, true],
  [{ kind: 'shared', path: '/p/unnamed', detail: 'open' }, true],
  [{ kind: 'shared', path: '/p/named', detail: 'open' }, false],
  [{ kind: 'write', path: '/p/unnamed' }, false],
  [{ kind: 'nodeDisk' }, false],
])('keeps the files of a part only because of a file that the job does not name: %j', (refusal, expected) => {
  expect(concernsUnnamedFile(refusal, states)).toBe(expected);
});

it('creates only the changed regular files, under free names in the new folder', () => {
  const changes = listKeptChanges(states, '/p', '/p/k').map(({ change }) => change);

  expect(changes.map(({ kind, path }) => `${kind} ${path}`)).toEqual([
    'expect /p/k/d/new',
    'expect /p/k/root/far',
    'folder /p/k',
    'folder /p/k/d',
    'folder /p/k/root',
    'create /p/k/d/new',
    'create /p/k/root/far',
  ]);
  expect(changes.at(-1)!).toMatchObject({ set: { mode: 0o644 } });
});

it.each([
  ['/home/a/p/src/runs/0.1/metrics.json', 'runs'],
  ['/home/a/p/src/my runs/1', "'my runs'"],
  ['/home/a/p/src/loss-0.1.mp4', "'loss-*.mp4'"],
  ['/home/a/p/src/-log', './-log'],
  ['/home/a/p/out/1/x', '../out'],
  ['/home/a/other/x', '~/other/x'],
  ['/data/x', '/data/x'],
])('offers a value of --return that covers %s', (path, value) => {
  expect(suggestReturn(path, { folder: '/home/a/p/src', home: '/home/a' }).split('--return ').at(-1)!).toBe(value);
});
