/*
 * Keeps a database together with its journal (ADR 28). A journal has pages of one state of its database, and the next program that opens
 * the database copies them into it. So a journal destroys a database that is in any other state.
 */
import type { FileChange } from '@das/contracts/file-protocol';
import type { DryRun } from './dry-run.js';
import { FallbackError, journalEndings, listJournalPaths, pageBytesMin, toDatabasePath } from '@das/path-rules/core';

type ContentChange = Extract<FileChange, { dataBytes: number }>;

const hasContent = (change: FileChange): change is ContentChange => ['create', 'write', 'append'].includes(change.kind);

/**
 * Checks the state that a log leaves, after `run` has followed it. If the log writes a database or its journal, and both remain, it must have
 * created both. The versions of the files would not suffice, because a local program can commit between the check and the replay.
 * @throws FallbackError.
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
        throw new FallbackError({ kind: 'shared', path: database, detail: 'journal' });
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
