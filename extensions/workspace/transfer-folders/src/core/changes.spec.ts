import type { FileEntry } from '@das/contracts/file-protocol';
import { type FallbackError, explainFallback } from '@das/path-rules';
import { type HostEntry, type PlacedInput, listTransferChanges } from './changes.js';

const placed: HostEntry = { kind: 'file', bytes: 1, mode: 0o644, links: 1, inode: 1n, modifiedNs: 1n, changedNs: 1n };
const entry = { version: 'v', modifiedNs: '2', hasForeignGroup: true } as FileEntry;
const fixed: PlacedInput = { path: '/a', entry, placed };
const named: PlacedInput = { ...fixed, mayChange: true };

/** Returns the kinds of the changes of one path, or the reason for their fallback. */
function compare(old: PlacedInput | undefined, now: Partial<HostEntry> | undefined): string {
  const before = new Map<string, PlacedInput>(old ? [['/a', old]] : []);
  const after = new Map<string, HostEntry>(now ? [['/a', { ...placed, changedNs: 6n, modifiedNs: 6n, ...now }]] : []);
  try {
    const changes = listTransferChanges({ before, after, periodNs: [5n, 9n], clockOffsetNs: 0n });
    return changes.map(({ kind }) => kind).join();
  } catch (error) {
    return explainFallback((error as FallbackError).fallback).message;
  }
}

it.each<[RegExp, PlacedInput | undefined, Partial<HostEntry> | undefined]>([
  [/^$/, fixed, placed],
  [/^expect,create$/, undefined, {}],
  [/^expect,write$/, named, { mode: 0o600 }],
  [/^expect,symlink$/, undefined, { kind: 'link', target: 'b' }],
  [/^folder$/, undefined, { kind: 'folder', mode: 0o755 }],
  [/^expect,folder,attributes$/, undefined, { kind: 'folder', mode: 0o755, modifiedNs: 3n }],
  [/moves or deletes/, named, undefined],
  [/no placeholder names/, fixed, {}],
  [/empties/, named, { bytes: 0 }],
  [/another group/, named, { inode: 2n }],
  [/replaces a folder/, named, { kind: 'folder' }],
  [/special bit/, undefined, { mode: 0o4755 }],
  [/hard link/, undefined, { links: 2 }],
  [/pipe/, undefined, { kind: 'other' }],
])('compares two states of a path: %s', (expected, old, now) => {
  expect(compare(old, now)).toMatch(expected);
});

it.each([
  [fixed, true],
  [named, undefined],
])('without a local node, asks for the old version of a file that the job does not name: %#', (old, keepsOld) => {
  const after = new Map([['/a', { ...placed, changedNs: 6n }]]);
  const states = { before: new Map([['/a', old]]), after, periodNs: [5n, 9n], clockOffsetNs: 0n } as const;

  expect(listTransferChanges(states, true).at(0)!).toEqual({ kind: 'expect', path: '/a', seen: 'v', keepsOld });
});

it.each([
  ['/a-shm', 32_768, 4_096, false],
  ['/a-wal', 0, 4_096, false],
  ['/a-wal', 1, 4_096, true],
  ['/a-journal', 0, 4_096, true],
  ['/a-shm', 1, 4_097, true],
  ['/b-shm', 1, 4_096, true],
])('returns all new files but the index and the empty log of a database: %s, %i bytes', (...row) => {
  const [path, bytes, databaseBytes, returns] = row;
  const database = { ...placed, bytes: databaseBytes };
  const before = new Map([['/a', { ...fixed, placed: database }]]);
  const after = new Map([
    ['/a', database],
    [path, { ...placed, bytes }],
  ]);

  const changes = listTransferChanges({ before, after, periodNs: [5n, 9n], clockOffsetNs: 0n });

  expect(changes.some((change) => change.path === path)).toBe(returns);
});
