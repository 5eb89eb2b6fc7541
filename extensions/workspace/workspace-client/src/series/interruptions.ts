/* Decides what an ended job has left besides its stored results (ADR 26). */
import { type Ranges, includesItem, mergeRanges, subtractRanges, toItemRanges } from '@das/contracts';
import {
  type EndRecord,
  type JournalScan,
  type Intent,
  findLeftovers,
  findInDoubt,
  findUnflushed,
} from '@das/local-workspaces';

export interface JobRecoveryData {
  readonly findings: JournalScan;
  readonly intents: readonly Intent[];
  /** The machine of the reader. */
  readonly place: Parameters<typeof findUnflushed>[1];
  /** The number of items of the job. */
  readonly items: number;
}

/** `SeriesJob` explains the fields. An item is in at most one of the first four. */
export interface Interruptions {
  readonly finished: readonly EndRecord[];
  readonly interrupted: readonly { readonly item: number; readonly text: string }[];
  readonly uncertain: Ranges;
  readonly unflushed: Ranges;
  readonly inDoubt: Ranges;
}

/** A journal that was flushed after its attempt has lost no record in a reboot. */
function trustFlushedJournals({ findings, intents }: JobRecoveryData): JournalScan {
  const flushed = intents.filter(({ pending }) => pending.length === 0);
  const names = new Set(flushed.map(({ journal }) => journal?.split('/').at(-1)));
  const journals = findings.journals.map((journal) =>
    names.has(journal.name) ? { ...journal, head: journal.head && { ...journal.head, boot: undefined } } : journal,
  );
  return { ...findings, journals };
}

/** `readStamp` returns the present state of an input file. */
export function findInterruptions(
  remains: JobRecoveryData,
  readStamp: (path: string) => string | undefined,
): Interruptions {
  const unflushed = findUnflushed(remains.intents, remains.place);
  const found = findLeftovers(trustFlushedJournals(remains), remains.items);
  const finished = found.finished.filter(({ end }) => !includesItem(unflushed, end));
  const texts = new Map(found.interrupted.map(({ item, text }) => [item, text]));
  const interrupted = Array.from(texts, ([item, text]) => ({ item, text }))
    .filter(({ item }) => !includesItem(unflushed, item))
    .sort((one, other) => one.item - other.item);
  const incomplete = found.uncertain.flatMap(({ items }) => items);
  const uncertain = mergeRanges(incomplete.flatMap((range) => subtractRanges(range, unflushed)));
  const unsettled = remains.intents.filter(({ isUnsettled }) => isUnsettled);
  const all = mergeRanges([...toItemRanges(texts.keys()), ...uncertain, ...unflushed, ...unsettled]);
  return { finished, interrupted, uncertain, unflushed, inDoubt: findInDoubt(remains.intents, all, readStamp) };
}
