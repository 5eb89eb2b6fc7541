/* Makes the staged changes of an attempt visible and durable. All functions throw RefusalError or file system errors. */
import {
  type BigIntStats,
  accessSync,
  chmodSync,
  closeSync,
  constants,
  fchmodSync,
  fsync,
  futimesSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  renameSync,
  rmdirSync,
  statSync,
  unlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { flushFolder } from '@das/durable';
import { getParent } from '../core/path-names.js';
import { listNames } from './reader.js';
import { RefusalError, actOn, getCode, toRefusal } from './refusal.js';
import type { StagedChange } from './staged-part.js';
import { Walker, safeFlags, withWalker } from './walker.js';

/** Concurrent flushes share one commit of the journal. Node.js has four threads for files, and one stays free for other work. */
const flushesAtOnce = 3;
/** File systems such as FAT answer with these errors if they lack hard links or modes. */
const unsupportedCodes: ReadonlySet<string> = new Set(['EPERM', 'ENOTSUP', 'ENOSYS']);

/** A change that has passed its check, and the entry that it replaces. */
export interface CheckedChange extends StagedChange {
  readonly old: BigIntStats | undefined;
}

/** Gives the temporary files their modes and times, and writes them to the disk. */
export const flushContents = (changes: readonly StagedChange[]): Promise<void> =>
  flushEach(changes, async (walker, { change, content }) => {
    if (change.kind !== 'file' || content === undefined) return;
    const file = actOn(change.path, () => openSync(walker.locate(content.path), constants.O_WRONLY | safeFlags));
    try {
      tryFeature(() => fchmodSync(file, change.mode & 0o777));
      // Node.js accepts a time before 1970 only as text.
      const seconds = `${Number(change.modifiedNs) / 1e9}`;
      if (change.modifiedNs !== undefined) futimesSync(file, seconds, seconds);
      await promisify(fsync)(file);
    } catch (error) {
      throw new RefusalError(toRefusal(error, change.path));
    } finally {
      closeSync(file);
    }
  });

/** Writes the new names to the disk. A folder that an item has already deleted needs no flush. */
export const flushNames = (changes: readonly StagedChange[]): Promise<void> =>
  flushEach([...new Set(changes.map(({ change }) => getParent(change.path)))], async (walker, folder) => {
    if (walker.find(folder).stats?.isDirectory()) await flushFolder(walker.enter(folder));
  });

async function flushEach<T>(all: readonly T[], flush: (walker: Walker, one: T) => Promise<void>): Promise<void> {
  const queue = all.values();
  const work = async (walker: Walker): Promise<void> => {
    try {
      for (const one of queue) await flush(walker, one);
    } finally {
      walker.close();
    }
  };
  const results = await Promise.allSettled(Array.from({ length: flushesAtOnce }, () => work(new Walker())));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

/** Makes the changes. It is synchronous, so no other attempt can change a path after its check. Nothing is lost before all new names exist. */
export function publish(walker: Walker, changes: readonly CheckedChange[]): void {
  const run = (selected: readonly CheckedChange[], act: (one: CheckedChange) => void): void => {
    for (const one of selected) actOn(one.change.path, () => act(one));
  };
  const innermostFirst = changes.toSorted((one, other) => other.change.path.length - one.change.path.length);
  const removals = innermostFirst.filter(({ change }) => change.kind === 'removal');
  const removed = new Set(removals.map(({ change }) => change.path));
  run(removals, (one) => checkRemoval(walker, one, removed));
  createAll(
    walker,
    changes.filter(({ old }) => old === undefined),
  );
  withWalker((source) => run(changes, (one) => replace(source, walker, one)));
  run(removals, ({ change, old }) => (old?.isDirectory() ? rmdirSync : unlinkSync)(walker.locate(change.path)));
  run(innermostFirst, (one) => setFolderMode(walker, one));
}

function checkRemoval(walker: Walker, { change: { path }, old }: CheckedChange, removed: ReadonlySet<string>): void {
  accessSync(walker.enter(getParent(path)), constants.W_OK);
  if (old?.isDirectory() && listNames(walker, path).some((name) => !removed.has(join(path, name))))
    throw new RefusalError({ kind: 'changed', path });
}

/** Creates all new files and folders, or none. */
function createAll(walker: Walker, changes: readonly CheckedChange[]): void {
  const created: CheckedChange[] = [];
  try {
    withWalker((source) => {
      for (const one of changes) {
        actOn(one.change.path, () => create(source, walker, one));
        created.push(one);
      }
    });
  } catch (error) {
    for (const { change, content } of created.reverse()) (content ? unlinkSync : rmdirSync)(walker.locate(change.path));
    throw error;
  }
}

/** Unlike `rename`, `link` never replaces a file that has appeared since the check. */
function create(source: Walker, walker: Walker, { change, content }: CheckedChange): void {
  const target = walker.locate(change.path);
  if (change.kind === 'folder') mkdirSync(target, (change.mode & 0o777) | 0o700);
  if (content === undefined) return;
  const staged = source.locate(content.path);
  if (tryFeature(() => linkSync(staged, target))) unlinkSync(staged);
  else renameSync(staged, target);
}

/** A file keeps its group, as it does when a program writes into it. */
function replace(source: Walker, walker: Walker, { change, content, old }: CheckedChange): void {
  if (content === undefined || old === undefined) return;
  const staged = source.locate(content.path);
  if (lstatSync(staged).gid !== Number(old.gid)) lchownSync(staged, -1, Number(old.gid));
  renameSync(staged, walker.locate(change.path));
}

/** A folder that another part has created keeps its mode. Each folder keeps the setgid bit that it has inherited. */
function setFolderMode(walker: Walker, { change, old }: CheckedChange): void {
  if (change.kind !== 'folder' || (old !== undefined && change.seen === undefined)) return;
  const folder = walker.enter(change.path);
  const { mode } = statSync(folder);
  if ((mode & 0o777) === change.mode) return;
  const setMode = (): void => chmodSync(folder, (mode & 0o7000) | (change.mode & 0o777));
  if (old === undefined) tryFeature(setMode);
  else setMode();
}

/** Returns false if the file system lacks the feature. */
function tryFeature(use: () => void): boolean {
  try {
    use();
    return true;
  } catch (error) {
    if (!unsupportedCodes.has(getCode(error))) throw error;
    return false;
  }
}
