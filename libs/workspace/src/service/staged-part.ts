import { type Hash, createHash } from 'node:crypto';
import { constants, statfsSync, unlinkSync, writeFileSync } from 'node:fs';
import type { FileChange } from '@das/contracts';
import { type Target, findConflict } from '../core/copies/conflicts.js';
import { getParent } from '../core/path-names.js';
import type { StagingJournal } from '../proofs/staging-journal.js';
import { type Inspection, type Inspector, getKind } from './inspector.js';
import { RefusalError, actOn } from './refusal.js';
import { type Walker, withWalker } from './walker.js';

/** Limits the memory for the changes of all attempts (bytes). It suffices for about 100,000 files. */
const listBytesMax = 64 * 1024 * 1024;
/** Staged files leave this much of a disk free (bytes), or a twentieth of a small disk. */
const reserveBytes = 256 * 1024 * 1024;

/** The size of the staged changes of all attempts (bytes). */
export interface StagingLoad {
  listBytes: number;
  /** Content that has been announced, but has not arrived yet. */
  awaitedBytes: number;
}

/** The state that the attempts of a service share. */
export interface StagingContext {
  readonly inspector: Inspector;
  readonly journal: StagingJournal;
  readonly load: StagingLoad;
}

/** A change, and for a file the temporary file with its content. */
export interface StagedChange {
  readonly change: FileChange;
  readonly content?: { readonly path: string; readonly hash: Hash; awaitedBytes: number };
}

/** Estimates the memory of a change (bytes). */
const estimateBytes = (path: string): number => 512 + 2 * path.length;

const refuse = (detail: string, path: string): RefusalError => new RefusalError({ kind: 'unsupported', path, detail });

/** The changes of one attempt, before they are visible. All methods except {@link discard} throw RefusalError. */
export class StagedPart {
  readonly changes = new Map<string, StagedChange>();

  constructor(private readonly context: StagingContext) {}

  /** Checks a change, and creates its temporary file in the innermost folder above it that exists. */
  add(walker: Walker, change: FileChange, history: Target['history']): void {
    const { path } = change;
    const { load, journal } = this.context;
    if (this.changes.has(path)) throw refuse('returns a path twice', path);
    if (load.listBytes > listBytesMax) throw refuse('changes too many files at once', path);
    const { freeIn: folder = getParent(path) } = this.check(walker, change, history);
    load.listBytes += estimateBytes(path);
    this.changes.set(path, { change });
    if (change.kind !== 'file') return;
    actOn(path, () => {
      if (change.bytes + load.awaitedBytes > readFreeBytes(walker.enter(folder)))
        throw new RefusalError({ kind: 'submitterDisk', path, detail: 'ENOSPC' });
      const content = { path: journal.createPath(folder), hash: createHash('sha256'), awaitedBytes: change.bytes };
      load.awaitedBytes += change.bytes;
      this.changes.set(path, { change, content });
      walker.open(content.path, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL, () => undefined);
    });
  }

  /** Adds the next piece to the content of a file. */
  append(walker: Walker, path: string, piece: Buffer): void {
    const content = this.changes.get(path)?.content;
    if (content === undefined || piece.length > content.awaitedBytes)
      throw refuse('returns more content than it has announced', path);
    actOn(path, () =>
      walker.open(content.path, constants.O_WRONLY | constants.O_APPEND, (file) => writeFileSync(file, piece)),
    );
    content.hash.update(piece);
    content.awaitedBytes -= piece.length;
    this.context.load.awaitedBytes -= piece.length;
  }

  /** Compares a change with the disk as it is now, and returns what it has found there. */
  check(walker: Walker, change: FileChange, history: Target['history']): Inspection {
    const { inspector } = this.context;
    const found = actOn(change.path, () => inspector.inspect(walker, change.path, true));
    const { zone, stats, freeIn } = found;
    const parent = getParent(change.path);
    const conflict = findConflict(change, {
      zone,
      entry: stats && { kind: getKind(stats), links: Number(stats.nlink), version: inspector.toVersion(stats) },
      isOwn: stats !== undefined && inspector.isOwn(stats),
      canBeCreated: freeIn === parent || (freeIn !== undefined && this.changes.get(parent)?.change.kind === 'folder'),
      history,
    });
    if (conflict !== undefined) throw new RefusalError(conflict);
    return found;
  }

  /** Checks that all content has arrived. */
  checkComplete(): void {
    for (const [path, { content }] of this.changes)
      if (content?.awaitedBytes) throw refuse('returns an incomplete file', path);
  }

  /** Forgets all changes. `isPublished`: their temporary files have become the real ones. */
  discard(isPublished = false): void {
    const { load } = this.context;
    withWalker((walker) => {
      for (const [path, { content }] of this.changes) {
        load.listBytes -= estimateBytes(path);
        load.awaitedBytes -= content?.awaitedBytes ?? 0;
        try {
          if (content !== undefined && !isPublished) unlinkSync(walker.locate(content.path));
        } catch {
          // The file was already deleted, or the journal leads to it later.
        }
      }
    });
    this.changes.clear();
  }
}

/** Some file systems report no size. */
function readFreeBytes(folder: string): number {
  const { bavail, blocks, bsize } = statfsSync(folder);
  return blocks === 0 ? Infinity : bavail * bsize - Math.min(reserveBytes, (blocks * bsize) / 20);
}
