/*
 * The format of a journal (ADR 26). The worker writes the same lines: libs/runtime/workers/python/das_worker/journal.py.
 *
 * Each line has a CRC-32, a space and a record as ASCII JSON. The last line is a dot, which the next record overwrites. So a reader also
 * notices a file that was truncated between two records.
 */
import { type ItemEnding, type Range, includesItem } from '@das/contracts';
import { tryOr, calculateCrc } from '@das/kernel';

/** The first record. The executor writes it. */
export interface JournalHead {
  readonly tries: number;
  /** The boot ID of the writer. Omitted if each record is flushed, so that a power cut loses none. */
  readonly boot?: string | undefined;
  /** The items for which the store has accepted a result of this attempt. Their records are removed. */
  readonly committed?: readonly Range[] | undefined;
}

/** How an item has ended. The streams are in Base64. */
export interface JournalResult {
  readonly stdout?: string;
  readonly stderr?: string;
  readonly ending?: ItemEnding;
  readonly failure?: { readonly ending?: ItemEnding };
}

export interface EndRecord {
  readonly end: number;
  readonly isFailure?: boolean | undefined;
  readonly result: JournalResult;
}

export type JournalRecord =
  | { readonly head: JournalHead }
  /** The worker starts the item next, unless it finds the stop file. `text` is the beginning of the item. */
  | { readonly start: number; readonly text: string }
  /** The worker has found the stop file. */
  | { readonly unstarted: number }
  | EndRecord;

export interface Journal {
  readonly head: JournalHead | undefined;
  /** The texts of the items that have a start, but no end. */
  readonly started: ReadonlyMap<number, string>;
  readonly ended: ReadonlyMap<number, EndRecord>;
  /** False if records can be missing. The remaining ones are still true. */
  readonly isIntact: boolean;
}

const lastLine = '.\n';

function formatLine(record: JournalRecord): string {
  const escape = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const json = JSON.stringify(record).replace(/[^ -~]/g, escape);
  return `${calculateCrc(json)} ${json}\n`;
}

/** Returns the text of an intact journal. */
export const formatJournal = (records: readonly JournalRecord[]): string => records.map(formatLine).join('') + lastLine;

function parseLine(line: string): object | undefined {
  const json = line.slice(9);
  return line.startsWith(`${calculateCrc(json)} {`) ? tryOr(() => JSON.parse(json) as object, undefined) : undefined;
}

/** Reads any text. A damaged line is skipped. Only the submitter can write the file, so a line with a valid checksum is trusted. */
export function parseJournal(text: string): Journal {
  const hasLastLine = text.endsWith(`\n${lastLine}`);
  const started = new Map<number, string>();
  const ended = new Map<number, EndRecord>();
  let head = undefined as JournalHead | undefined;
  let isIntact = hasLastLine;
  for (const line of (hasLastLine ? text.slice(0, -lastLine.length - 1) : text).split('\n')) {
    const record = parseLine(line) as JournalRecord | undefined;
    if (record === undefined) isIntact = false;
    else if ('head' in record) head = record.head;
    else if ('start' in record) started.set(record.start, record.text);
    else if ('unstarted' in record) started.delete(record.unstarted);
    else if ('end' in record) {
      started.delete(record.end);
      ended.set(record.end, record);
    } else isIntact = false;
  }
  return { head, started, ended, isIntact: isIntact && head !== undefined };
}

/** What the store has accepted from one attempt. */
export interface Accepted {
  readonly done: readonly Range[];
  readonly failed: readonly number[];
}

/**
 * Returns the records that later attempts still need, after the worker has ended. Returns undefined for a damaged journal, which must stay
 * as it is. The caller flushes these records, so they need no boot ID.
 */
export function listRemainingRecords(journal: Journal, { done, failed }: Accepted): JournalRecord[] | undefined {
  const { head, started, ended, isIntact } = journal;
  if (head === undefined || !isIntact) return undefined;
  // An item that has succeeded can still fail in the commit, for example if its worker was killed before the report.
  const isAccepted = ({ end, isFailure }: EndRecord): boolean =>
    includesItem(done, end) || (isFailure === true && failed.includes(end));
  return [
    { head: { tries: head.tries, committed: done } },
    ...[...started].flatMap(([start, text]) => (includesItem(done, start) ? [] : { start, text })),
    ...[...ended.values()].filter((record) => !isAccepted(record)),
  ];
}
