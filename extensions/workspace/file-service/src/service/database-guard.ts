/*
 * Keeps a database on this machine while its file does not hold the committed rows (ADR 28). Other machines cannot see the locks by which
 * local programs protect their readers. The formats are described at https://www.sqlite.org/fileformat2.html.
 */
import { type BigIntStats, constants, readFileSync, readSync } from 'node:fs';
import { type Clock, tryOr } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import { databaseHeaderBytes, isDatabaseHeader, listWriteLockedInodes, FallbackError } from '@das/path-rules';
import { type Inspector, hasJournal, mayBeDatabase } from './inspector.js';
import type { Walker } from './walker.js';

/**
 * Before Linux 6.13, the times of a file advance in steps of up to 10 ms. Two commits within one step leave the same version, so the version
 * of a newer change does not identify the content yet.
 */
const timeStepMs = 20;
/** Number of versions that are not checked again. Each check reads the locks of the kernel, which takes about 10 ms. */
const checkedVersionsMax = 10_000;

/** A file of which a node wants to read the given version. */
interface WantedFile {
  readonly path: string;
  readonly stats: BigIntStats;
  readonly version: string;
}

/** Decides whether a version of a database may travel. A version that has passed holds a committed state, whatever happens later. */
export class DatabaseGuard {
  readonly #checked = new LRUCache<string, true>({ max: checkedVersionsMax });

  constructor(
    private readonly inspector: Inspector,
    private readonly clock: Clock,
  ) {}

  /**
   * Must precede a read, after which the caller must verify the version again. Does nothing for other files than databases.
   * @throws FallbackError if the database is in use, and file system errors.
   */
  check(walker: Walker, { path, stats, version }: WantedFile): void {
    if (!mayBeDatabase(stats)) return;
    const isCurrent = this.inspector.toVersion(stats) === version;
    if (isCurrent && this.#checked.has(version)) return;
    if (hasJournal(walker, path)) throw new FallbackError({ kind: 'shared', path, detail: 'busy' });
    if (isDatabaseHeader(readHeader(walker, path))) {
      // A file that only grows may travel with its listed size, but a database would then have pages of two states.
      if (!isCurrent) throw new FallbackError({ kind: 'changed', path });
      // With `journal_mode=memory`, only the lock shows that the file has uncommitted pages.
      if (this.#isJustChanged(stats) || isWriteLocked(stats))
        throw new FallbackError({ kind: 'shared', path, detail: 'busy' });
    }
    if (isCurrent) this.#checked.set(version, true);
  }

  #isJustChanged({ ctimeMs }: BigIntStats): boolean {
    return Math.abs(this.clock.now() - Number(ctimeMs)) < timeStepMs;
  }
}

function readHeader(walker: Walker, path: string): string {
  const header = Buffer.alloc(databaseHeaderBytes);
  walker.open(path, constants.O_RDONLY, (file) => readSync(file, header, 0, header.length, 0));
  return header.toString('latin1');
}

/** Node.js lacks `fcntl`. Some sandboxes, such as gVisor, have no table of locks. */
function isWriteLocked({ ino }: BigIntStats): boolean {
  const table = tryOr(() => readFileSync('/proc/locks', 'latin1'), '');
  return listWriteLockedInodes(table).includes(ino);
}
