/*
 * Keeps a database together with its journal (ADR 106). A journal has pages of one state of its database, and the next program that opens
 * the database copies them into it. So a journal destroys a database that is in any other state.
 */
import type { FileChange } from '@das/contracts';
import { type DryRun, RefusalError } from './dry-run.js';

type ContentChange = Extract<FileChange, { dataBytes: number }>;

/** SQLite finds its journals only by the first two endings, and DuckDB by the last one. */
const journalEndings = ['-wal', '-journal', '.wal'];
/** The index of a write-ahead log does no harm, because SQLite rebuilds it when the first program opens the database. */
const indexEnding = '-shm';
/** A database consists of pages, whose size is a multiple of this. Unlike the header, that also holds for an encrypted database. */
export const pageBytesMin = 512;
/** The number of bytes that {@link isDatabaseHeader} needs. */
export const databaseHeaderBytes = 16;

const hasContent = (change: FileChange): change is ContentChange => ['create', 'write', 'append'].includes(change.kind);

/** Returns whether the first bytes of a file, as Latin-1, mark a database of SQLite or DuckDB. */
export const isDatabaseHeader = (header: string): boolean =>
  header === 'SQLite format 3\0' || header.startsWith('DUCK', 8);

/** Returns the paths at which a database can have a journal. */
export const listJournalPaths = (database: string): string[] => journalEndings.map((ending) => database + ending);

/**
 * Returns the inodes on which a process holds a write lock of `fcntl`. `table` is the text of /proc/locks; see proc(5). The device is
 * ignored, because Btrfs and overlayfs report another one there than in `stat`.
 */
export function listWriteLockedInodes(table: string): bigint[] {
  const locks = table.matchAll(/^\d+: (?:POSIX|OFDLCK) +\S+ +WRITE +\S+ +\w+:\w+:(\d+) /gm);
  return [...locks].map(([, inode]) => BigInt(inode!));
}

/** Returns the path of the database that would own a journal or its index at this path. */
export function toDatabasePath(path: string, endings = [...journalEndings, indexEnding]): string | undefined {
  const ending = endings.find((one) => path.endsWith(one));
  return ending && path.slice(0, -ending.length);
}

/**
 * Returns the path of the database that would own this file, if the file is an index or an empty write-ahead log. Those two hold no rows,
 * and SQLite creates and deletes them even for a query. So they neither travel with their database nor return.
 */
export const toDatabaseOfScratchFile = (path: string, bytes: number): string | undefined =>
  toDatabasePath(path, bytes === 0 ? [indexEnding, '-wal'] : [indexEnding]);

/**
 * Checks the state that a log leaves, after `run` has followed it. If the log writes a database or its journal, and both remain, it must have
 * created both. The versions of the files would not suffice, because a local program can commit between the check and the replay.
 * @throws RefusalError.
 */
export function checkDatabases(log: readonly FileChange[], run: DryRun): void {
  const written = new Map(log.filter(hasContent).map((change) => [change.path, change]));
  const isCreated = (path: string): boolean => written.get(path)?.kind === 'create';
  const measure = (path: string): number | undefined => measureFile(path, written.get(path), run);
  for (const path of written.keys()) {
    // An empty file has no pages.
    if (!measure(path)) continue;
    for (const { database, journal } of listPairs(path)) {
      const bytes = measure(database);
      // The user can have moved the database during the part. Without a database, only the ending `-wal` is rare enough to mark a journal.
      const isDatabase = bytes === undefined ? journal.endsWith('-wal') : bytes % pageBytesMin === 0;
      const isPair = isDatabase && Boolean(measure(journal));
      if (isPair && !(isCreated(database) && isCreated(journal)))
        throw new RefusalError({ kind: 'shared', path: database, detail: 'journal' });
    }
  }
}

/** Returns the pairs of names in which a file can be the database or the journal. */
function listPairs(path: string): { readonly database: string; readonly journal: string }[] {
  const asDatabase = listJournalPaths(path).map((journal) => ({ database: path, journal }));
  const database = toDatabasePath(path, journalEndings);
  return database === undefined ? asDatabase : [...asDatabase, { database, journal: path }];
}

/** Returns the size that a file has after the log (bytes), or undefined if there is no such file. */
function measureFile(path: string, change: ContentChange | undefined, run: DryRun): number | undefined {
  if (change !== undefined && change.kind !== 'append') return change.bytes;
  const entry = run.lookUp(path);
  if (entry?.kind !== 'file') return undefined;
  return Number(entry.old?.identity.bytes ?? 0) + (change?.dataBytes ?? 0);
}
