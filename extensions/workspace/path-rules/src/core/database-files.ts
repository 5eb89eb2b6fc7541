/* Recognizes the files of SQLite and DuckDB, and the journals that belong to them (ADR 28). */

/** SQLite finds its journals only by the first two endings, and DuckDB by the last one. */
export const journalEndings = ['-wal', '-journal', '.wal'];
/** The index of a write-ahead log does no harm, because SQLite rebuilds it when the first program opens the database. */
const indexEnding = '-shm';
/** A database consists of pages, whose size is a multiple of this. Unlike the header, that also holds for an encrypted database. */
export const pageBytesMin = 512;
/** The number of bytes that {@link isDatabaseHeader} needs. */
export const databaseHeaderBytes = 16;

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
