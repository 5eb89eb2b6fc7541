/* Compares a transfer folder before and after a part, and writes the log that the file service replays (ADR 30). */
import type { FileChange, FileEntry, TransferInput } from '@das/contracts/file-protocol';
import { pageBytesMin, toDatabaseOfScratchFile, FallbackError, fallBack } from '@das/path-rules/core';

/** An entry of a transfer folder, as the host sees it. */
export interface HostEntry extends Pick<FileEntry, 'kind' | 'bytes' | 'mode' | 'links' | 'target'> {
  readonly inode: bigint;
  readonly modifiedNs: bigint;
  readonly changedNs: bigint;
}

/** An input, and its entry before the first item. */
export interface PlacedInput extends TransferInput {
  readonly placed: HostEntry;
}

/** Both maps have the paths of the submitter as keys. In `after`, each folder precedes its content. */
export interface FolderStates {
  readonly before: ReadonlyMap<string, PlacedInput>;
  readonly after: ReadonlyMap<string, HostEntry>;
  /** The times of the host's disk at the start and at the end of the part. */
  readonly periodNs: readonly [bigint, bigint];
  /** How far the submitter's clock is ahead. */
  readonly clockOffsetNs: bigint;
}

/** Python and its tools rebuild these caches. They do not travel, so each part would create them anew, and clash with the previous one. */
const bytecode = /\/__pycache__(\/[^/]+\.(pyc|nbi|nbc))?$|\/\.(pytest|ruff|mypy)_cache(\/|$)/;

/** A program can restore every time but `changedNs`. For a folder, it changes with the entries, which are compared one by one. */
export const isUntouched = (old: HostEntry, now: HostEntry): boolean =>
  old.kind === now.kind &&
  old.inode === now.inode &&
  (now.kind === 'folder' ? old.mode === now.mode : old.changedNs === now.changedNs);

/** Returns the new and the changed entries, each folder before its content. */
export const listChangedEntries = ({ before, after }: FolderStates): (readonly [string, HostEntry])[] =>
  [...after].filter(([path, now]) => {
    const old = before.get(path);
    if (bytecode.test(path)) return false;
    return old === undefined ? !isScratchFile(path, now, before) : !isUntouched(old.placed, now);
  });

/** A connection that may only read leaves such files next to the database that it has got. */
function isScratchFile(path: string, { kind, bytes }: HostEntry, before: FolderStates['before']): boolean {
  const database = before.get(toDatabaseOfScratchFile(path, bytes) ?? '')?.placed;
  return kind === 'file' && database?.kind === 'file' && database.bytes > 0 && database.bytes % pageBytesMin === 0;
}

/**
 * Returns the log of a part. Each file expects what was sent: that version, or no file. `isFinal`: no local item can be writing to a file,
 * so one that the job does not name returns too (ADR 30). @throws FallbackError if a change cannot return.
 */
export function listTransferChanges(states: FolderStates, isFinal = false): FileChange[] {
  const { before, after } = states;
  const removed = [...before.keys()].find((path) => !after.has(path) && !bytecode.test(path));
  if (removed !== undefined) throw new FallbackError({ kind: 'removed', path: removed });
  const changed = listChangedEntries(states);
  for (const [path, now] of changed) checkChange(path, now, before.get(path), isFinal);
  const convertTime = createTimeConverter(states);
  const files = changed.filter(([, { kind }]) => kind !== 'folder');
  // Several parts can create the same folder. So it gets only the attributes that its creation does not give it.
  const marked = changed.filter(([, now]) => now.kind === 'folder' && !isPlainFolder(now, states));
  return [
    ...files.map(([path]) => expectSent(path, before.get(path))),
    ...marked.map(([path]): FileChange => ({ kind: 'expect', path })),
    ...changed.map(([path, now]) => describeChange(path, now, before.get(path)?.placed, convertTime(now))),
    ...marked.toReversed().map(([path, now]): FileChange => {
      return { kind: 'attributes', path, set: { mode: now.mode & 0o3777, modifiedNs: convertTime(now) } };
    }),
  ];
}

const expectSent = (path: string, old: PlacedInput | undefined): FileChange => ({
  kind: 'expect',
  path,
  seen: old?.entry.version,
  ...(old !== undefined && !old.mayChange && { keepsOld: true }),
});

function checkChange(path: string, now: HostEntry, old: PlacedInput | undefined, isFinal: boolean): void {
  if (now.kind === 'other') throw fallBack('leaves a pipe or a socket', path);
  if (now.kind === 'file' && now.links > 1) throw fallBack('creates a hard link', path);
  if (now.kind === 'file' && now.mode > 0o777) throw fallBack('sets a special bit of a mode', path);
  if (old === undefined) return;
  if (old.placed.kind !== 'file' || now.kind !== 'file') throw fallBack('changes or replaces a folder or a link', path);
  if (!old.mayChange && !isFinal) throw new FallbackError({ kind: 'unnamed', path });
  // That is what `tool a | sponge a` leaves if the host lacks something, and it can hide every other sign. Only an unnamed file has a backup.
  if (old.mayChange && now.bytes === 0 && old.placed.bytes > 0) throw fallBack('empties a file', path);
  if (old.entry.hasForeignGroup && old.placed.inode !== now.inode)
    throw fallBack('replaces a file of another group', path);
}

function describeChange(path: string, now: HostEntry, old: HostEntry | undefined, modifiedNs: string): FileChange {
  const { kind, mode, bytes, target } = now;
  if (kind === 'folder') return { kind, path, mode: mode & 0o777 };
  if (target !== undefined) return { kind: 'symlink', path, target, set: { modifiedNs } };
  const content = { path, bytes, dataBytes: bytes };
  if (old?.inode !== now.inode) return { kind: 'create', ...content, set: { mode, modifiedNs }, attributes: [] };
  return { kind: 'write', ...content, keptBytes: 0, set: { ...(mode !== old.mode && { mode }), modifiedNs } };
}

const isRecent = ({ modifiedNs }: HostEntry, { periodNs: [start, end] }: FolderStates): boolean =>
  modifiedNs >= start && modifiedNs <= end;

const isPlainFolder = (now: HostEntry, states: FolderStates): boolean =>
  (now.mode & 0o3700) === 0o700 && isRecent(now, states);

/** The host has rounded the times of the inputs. After `cp -p`, make would take the copy for older than its source. */
function createTimeConverter(states: FolderStates): (entry: HostEntry) => string {
  const exact = new Map([...states.before.values()].map(({ placed, entry }) => [placed.modifiedNs, entry.modifiedNs]));
  return (entry) =>
    exact.get(entry.modifiedNs) ?? `${entry.modifiedNs + (isRecent(entry, states) ? states.clockOffsetNs : 0n)}`;
}
