/*
 * Decides which items of a part have finished in earlier attempts, and which ones run a second time (ADR 26).
 *
 * An attempt takes these steps, in this order:
 *   1. It creates its own journal, whose name survives a power cut.
 *   2. It fences each other journal that can contain its items, and then reads it.
 *   3. It asks the store whether it is still live, and ends if it is not.
 *   4. It publishes the notes of `planRecovery`.
 *   5. For each unfinished item, its worker appends the start, tests the stop file, runs the item, and appends the end.
 * A successor begins only after step 3 has stopped succeeding, so it finds the journal of step 1. Either it reads the start of an item, or
 * the worker finds the stop file. A journal is deleted only after a commit, and step 3 then fails for every other attempt of that part.
 */
import {
  type Assignment,
  type Range,
  describeInterrupted,
  describeUncertain,
  includesItem,
  subtractRanges,
} from '@das/contracts';
import type { EndRecord, Journal } from './records.js';

/** The journal of another attempt, with the items that its part had. */
export interface FoundJournal extends Journal, Range {
  readonly name: string;
}

/** What an attempt knows about the folder of the journals. */
export interface JournalScan {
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

export interface Recovery {
  /** The results that the worker reports without running their items. */
  readonly finished: readonly EndRecord[];
  readonly notes: readonly RepeatNote[];
}

/** The items for which the journals have no commit. */
export interface Leftovers {
  readonly finished: readonly EndRecord[];
  readonly interrupted: readonly { readonly journal: string; readonly item: number; readonly text: string }[];
  /** The items that can have run, because their records can be missing. */
  readonly uncertain: readonly { readonly journal: string; readonly items: readonly Range[] }[];
}

type Part = Pick<Assignment, 'from' | 'to' | 'tries' | 'items'>;

/** Returns whether an attempt must fence and read a journal. */
export const concernsPart = (journal: Range, part: Range): boolean => journal.from < part.to && part.from < journal.to;

const toRange = (item: number): Range => ({ from: item, to: item + 1 });

/** Returns the results that an attempt takes over, and the notes that it must publish before it starts an item. */
export function planRecovery(part: Part, findings: JournalScan): Recovery {
  const journals = findings.journals.filter((journal) => concernsPart(journal, part));
  // A failure counts only for its own try. The person has asked for any further one.
  const isSameTry = ({ head }: Journal): boolean => head?.tries === part.tries;
  const found = findLeftovers({ ...findings, journals }, part.items ?? part.to, isSameTry);
  const isOwn = (item: number): boolean => concernsPart(toRange(item), part);
  const interrupted = found.interrupted.flatMap(({ journal, item, text }) =>
    isOwn(item)
      ? { topic: `${journal}-${item}`, message: describeInterrupted(item, text, true), items: [toRange(item)] }
      : [],
  );
  const uncertain = found.uncertain.map(({ journal, items }) => ({
    topic: journal,
    message: describeUncertain(items, true),
    items,
  }));
  return { finished: found.finished.filter(({ end }) => isOwn(end)), notes: [...interrupted, ...uncertain] };
}

/** Reads the journals of a job with this number of `items`. `countsFailures` selects the journals whose failures are results. */
export function findLeftovers(
  { journals, boot, isLost }: JournalScan,
  items: number,
  countsFailures: (journal: Journal) => boolean = () => true,
): Leftovers {
  const committed = journals.flatMap(({ head }) => head?.committed ?? []);
  const isOpen = (item: number): boolean => !includesItem(committed, item);
  const isRepeated = ({ head }: Journal, item: number): boolean =>
    journals.some((later) => later.started.has(item) && (later.head?.tries ?? 0) > (head?.tries ?? 0));
  const ends = journals.flatMap((journal) =>
    [...journal.ended.values()].filter(
      ({ end, isFailure }) => isFailure !== true || (countsFailures(journal) && !isRepeated(journal, end)),
    ),
  );
  // A success is the last try of an item, so it is newer than each failure.
  ends.sort((one, other) => Number(other.isFailure === true) - Number(one.isFailure === true));
  const results = new Map(ends.map((record) => [record.end, record]));
  const interrupted = journals.flatMap(({ name: journal, started }) =>
    [...started].flatMap(([item, text]) => (isOpen(item) && !results.has(item) ? { journal, item, text } : [])),
  );
  const uncertain = journals.flatMap(({ name: journal, started, ended, head, isIntact, from, to }) => {
    if (isIntact && (head?.boot ?? boot) === boot) return [];
    const known = [...committed, ...[...results.keys(), ...ended.keys(), ...started.keys()].map(toRange)];
    return { journal, items: subtractRanges({ from, to }, known) };
  });
  if (isLost && items > 0) uncertain.push({ journal: `lost-${items}`, items: [{ from: 0, to: items }] });
  return {
    finished: [...results.values()].filter(({ end }) => isOpen(end)),
    interrupted,
    uncertain: uncertain.filter((found) => found.items.length > 0),
  };
}
