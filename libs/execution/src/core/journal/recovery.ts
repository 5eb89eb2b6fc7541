/*
 * Decides which items of a part have finished in earlier attempts, and which ones run a second time (ADR 102).
 *
 * An attempt takes these steps, in this order:
 *   1. It creates its own journal, whose name survives a power cut.
 *   2. It fences each other journal that can contain its items, and then reads it.
 *   3. It asks the store whether it is still live, and ends if it is not.
 *   4. It publishes the notes of `planRecovery`.
 *   5. For each unfinished item, its worker appends the start, tests the fence, runs the item, and appends the end.
 * A successor begins only after step 3 has stopped succeeding, so it finds the journal of step 1. Either it reads the start of an item, or
 * the worker finds the fence. A journal is deleted only after a commit, and step 3 then fails for every other attempt of that part.
 *
 * The notes have these forms. Items count from 1, and a range includes both ends. `das` prints `note: ` before them.
 *   item 11 was interrupted and runs again: TEXT
 *   items 5-40, 43 may have run before and run again, because their journal is incomplete
 * After `--resume`, the numbers are those of the earlier job, and ` of the earlier job` follows them. `items` is also used for one number.
 */
import { type Assignment, type Range, limits } from '@das/contracts';
import type { EndRecord, Journal } from './records.js';

/** The journal of another attempt, with the items that its part had. */
export interface FoundJournal extends Journal, Range {
  readonly name: string;
  /** 0 if the items have the numbers of this job. 1 if `--resume` has changed the numbers for this job, and more if it did so before. */
  readonly age: number;
}

/** What an attempt knows about the folder of the journals. */
export interface Findings {
  readonly journals: readonly FoundJournal[];
  /** The boot ID of the reader. */
  readonly boot: string;
  /** The folder has lost the file with which it was created, and possibly any other. */
  readonly isLost: boolean;
}

/** Names items that run a second time. Attempts that find the same items use the same `topic`. */
export interface RepeatNote {
  readonly topic: string;
  readonly message: string;
  readonly items: readonly Range[];
}

/** A result that the worker reports without running the item. */
export interface FinishedItem extends EndRecord {
  /** Set if `end` is a number of another job. An equal item may then use the result once, by creating the file with this name. */
  readonly claim?: string;
}

export interface Recovery {
  readonly finished: readonly FinishedItem[];
  readonly notes: readonly RepeatNote[];
}

type Part = Pick<Assignment, 'from' | 'to' | 'tries' | 'items'> & { readonly job: string };

/** Maximum number of ranges in one note. The last one covers all further ones. */
const rangesMax = 50;

/** Returns whether an attempt must fence and read a journal. */
export const concernsPart = (journal: Range & { readonly age: number }, part: Range): boolean =>
  journal.age > 0 || (journal.from < part.to && part.from < journal.to);

const toRange = (item: number): Range => ({ from: item, to: item + 1 });
const describeAge = (age: number): string => (age === 0 ? '' : ' of the earlier job');

/** Returns the results that an attempt takes over, and the notes that it must publish before it starts an item. */
export function planRecovery(part: Part, findings: Findings): Recovery {
  const { items = part.to } = part;
  const journals = findings.journals.filter((journal) => concernsPart(journal, part));
  const recoveries = [...new Set(journals.map(({ age }) => age))].map((age) => {
    const peers = journals.filter((journal) => journal.age === age);
    return recoverFrom(peers, age, part, findings.boot);
  });
  return {
    finished: recoveries.flatMap(({ finished }) => finished),
    notes: [
      ...recoveries.flatMap(({ notes }) => notes),
      ...(findings.isLost ? noteUncertain(`lost-${items}`, 0, [{ from: 0, to: items }]) : []),
    ],
  };
}

/** All `journals` have the same `age`, so their numbers mean the same items. */
function recoverFrom(journals: readonly FoundJournal[], age: number, part: Part, boot: string): Recovery {
  const committed = journals.flatMap(({ head }) => head?.committed ?? []);
  const results = new Map(journals.flatMap((journal) => listResults(journal, part)).map((one) => [one.end, one]));
  const isOpen = (item: number): boolean =>
    concernsPart({ ...toRange(item), age }, part) && !committed.some(({ from, to }) => item >= from && item < to);
  const finished = [...results.values()].filter(({ end }) => isOpen(end));
  // The job that has changed the numbers has named these items.
  if (age > 1) return { finished, notes: [] };
  const notes = journals.flatMap(({ name, started, ended, head, isIntact, from, to }) => {
    const interrupted = [...started].filter(([item]) => isOpen(item) && !results.has(item));
    const named = interrupted.map(([item, text]) => noteInterrupted(name, age, item, text));
    if (isIntact && (head?.boot ?? boot) === boot) return named;
    const known = [...committed, ...[...results.keys(), ...ended.keys(), ...started.keys()].map(toRange)];
    return [...named, ...noteUncertain(name, age, subtractRanges({ from, to }, known))];
  });
  return { finished, notes };
}

/** A failure counts only for its own try. The person has asked for any further one, by `--retries`, `das retry` or `--resume`. */
function listResults({ name, age, head, ended }: FoundJournal, part: Part): FinishedItem[] {
  const isSameTry = head?.job === part.job && head.tries === part.tries;
  const valid = [...ended.values()].filter(({ isFailure }) => isSameTry || isFailure !== true);
  return age === 0 ? valid : valid.map((record) => ({ ...record, claim: `${name}.${record.end}` }));
}

/** Returns the items that a new job must run in place, because only a node in place reads the journals and the records that the job has inherited. */
export function listBegunItems(journals: readonly FoundJournal[], records: readonly Range[] = []): Range[] {
  // The result of a renumbered item can belong to any part.
  if (journals.some(({ age, ended }) => age > 0 && ended.size > 0)) return [{ from: 0, to: Number.MAX_SAFE_INTEGER }];
  const ranges = [...journals.filter(({ age }) => age === 0), ...records].map(({ from, to }) => ({ from, to }));
  ranges.sort((one, other) => one.from - other.from);
  const rest = ranges.splice(limits.begunRangesMax - 1);
  return rest.length === 0 ? ranges : [...ranges, { from: rest[0]!.from, to: Math.max(...rest.map(({ to }) => to)) }];
}

function noteInterrupted(journal: string, age: number, item: number, text: string): RepeatNote {
  const shown = text.replace(/\p{Cc}/gu, ' ');
  const message = `item ${item + 1}${describeAge(age)} was interrupted and runs again: ${shown}`;
  return { topic: `${journal}-${item}`, message, items: [toRange(item)] };
}

function noteUncertain(topic: string, age: number, all: readonly Range[]): RepeatNote[] {
  const last = all.at(-1);
  if (last === undefined) return [];
  const items = all.slice(0, rangesMax).map((range, at) => (at === rangesMax - 1 ? { ...range, to: last.to } : range));
  const numbers = items.map(({ from, to }) => (to - from === 1 ? `${to}` : `${from + 1}-${to}`)).join(', ');
  const message = `items ${numbers}${describeAge(age)} may have run before and run again, because their journal is incomplete`;
  return [{ topic, message, items }];
}

/** Returns the items of a range that are in none of the others. */
export function subtractRanges(range: Range, others: readonly Range[]): Range[] {
  const rest: Range[] = [];
  let { from } = range;
  for (const other of [...others, toRange(range.to)].sort((one, next) => one.from - next.from)) {
    if (from < other.from && from < range.to) rest.push({ from, to: other.from });
    from = Math.max(from, other.to);
  }
  return rest;
}
