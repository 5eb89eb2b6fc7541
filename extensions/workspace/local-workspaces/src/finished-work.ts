/* Reads what attempts have finished without a commit. A local node writes a journal, and a remote node leaves a record (ADR 26). */
import type { Range } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { splitRecordedRows } from './core/journal/recorded-part.js';
import { parseJournal } from './core/journal/records.js';
import type { JournalScan, FoundJournal } from './core/journal/recovery.js';
import type { JournalEntry } from './manifests/journal-folder.js';
import { decodeResults } from './recorded-results.js';

interface JournalFiles {
  list(): Promise<{ readonly journals: readonly JournalEntry[]; readonly isLost: boolean }>;
  /** Returns undefined if the journal is no longer needed. */
  stopAndRead(name: string): Promise<string | undefined>;
}

/** The record of a remote part. */
interface RecordFile extends Range {
  readonly part: string;
  readonly record: {
    read(): Promise<{ readonly results: Buffer }>;
    /** Returns undefined until the changes of the part are made. */
    readOutcome(): Promise<{ readonly failure?: string } | undefined>;
  };
}

/**
 * Fences the wanted journals, and reads them. A node that is cut off can still run the job, and its workers then start no further item.
 * `boot` is the boot ID of the reader. @throws file system errors.
 */
export async function takeOverJournals(
  files: JournalFiles,
  boot: string,
  isWanted: (entry: JournalEntry) => boolean = () => true,
): Promise<JournalScan> {
  const { journals: entries, isLost } = await files.list();
  const journals: FoundJournal[] = [];
  for (const entry of entries.filter(isWanted)) {
    const text = await files.stopAndRead(entry.name);
    if (text !== undefined) journals.push({ ...entry, ...parseJournal(text) });
  }
  return { journals, boot, isLost };
}

/** Returns the results that remote nodes have recorded as JSON, and the parts of which only some changes were made. @throws file system errors. */
export async function readRecordedItems(files: readonly RecordFile[]) {
  const results: Array<{ item: number; json: string }> = [];
  const uncertain: Range[] = [];
  for (const { record, from, to } of files.filter(({ part }) => part.startsWith('map:'))) {
    const outcome = await record.readOutcome();
    const { results: bytes } = await record.read();
    const rows = outcome && tryOr(() => decodeResults(bytes, outcome.failure).rows, undefined);
    if (rows === undefined) uncertain.push({ from, to });
    for (const [item, pieces] of splitRecordedRows(rows ?? []))
      results.push({ item, json: Buffer.concat(pieces).toString().trimEnd() });
  }
  return { results, uncertain };
}
