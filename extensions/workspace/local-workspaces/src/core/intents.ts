/*
 * An intent is the write-ahead record of a local attempt (ADR 26). It is on the disk before the first item starts. It stays at least
 * until the files of all its items are on the disk too.
 *
 * Each line is JSON: first the head, and then the input files. python/flush.py appends the ranges that it has flushed.
 */
import { type Range, type Ranges, includesItem, mergeRanges, subtractRanges, toItemRanges } from '@das/contracts';
import { tryOr } from '@das/kernel';
import type { MachineFingerprint } from './machine-fingerprint.js';

/** An existing file that an item names, and its state before the item has started. Without `stamp`, the file may change. */
export type InputFile = readonly [item: number, path: string, stamp?: string];

export interface IntentHead extends Range {
  /** The boot ID of the kernel whose page cache gets the files of the items. */
  readonly boot: string;
  /** Set if other hosts share the folder of the intent. */
  readonly host?: string | undefined;
  /** The path of the attempt's journal. Functions have none. */
  readonly journal?: string | undefined;
  /** No journal says which items were interrupted. So all of them count, until the intent has the {@link settledLine}. */
  readonly isUnsettled?: boolean | undefined;
  /** The file systems of these paths are flushed. */
  readonly paths: readonly string[];
}

export interface Intent extends IntentHead {
  readonly inputs: readonly InputFile[];
  /** The items whose files can be only in the page cache. */
  readonly pending: Ranges;
}

/** Says that the store has the outcome of each item that has started. */
export const settledLine = '\nsettled\n';

export const formatIntent = (head: IntentHead, inputs: readonly InputFile[]): string =>
  `${JSON.stringify(head)}\n${JSON.stringify(inputs)}\n`;

/** Returns undefined for an incomplete intent, whose attempt has started no item. Only the submitter can write the file. */
export function parseIntent(text: string): Intent | undefined {
  const lines = text.split('\n').map((line) => tryOr(() => JSON.parse(line) as unknown, undefined));
  const [head, inputs, ...flushes] = lines as [IntentHead?, InputFile[]?, ...(Ranges | undefined)[]];
  if (head === undefined || inputs === undefined) return undefined;
  const flushed = flushes.flatMap((ranges) => ranges ?? []);
  return {
    ...head,
    isUnsettled: head.isUnsettled === true && !text.includes(settledLine),
    inputs,
    pending: subtractRanges(head, flushed),
  };
}

/** Returns the items whose files a power cut can have lost, because their machine has booted again before the flush. */
export function findUnflushed(intents: readonly Intent[], reader: Pick<MachineFingerprint, 'boot' | 'host'>): Ranges {
  const hasRebooted = ({ boot, host = reader.host }: Intent): boolean => host === reader.host && boot !== reader.boot;
  return mergeRanges(intents.filter(hasRebooted).flatMap(({ pending }) => pending));
}

type StampReader = (path: string) => string | undefined;

/** Returns the input files of these items that are missing or have changed. */
export function findChangedInputs(intents: readonly Intent[], items: Ranges, readStamp: StampReader): InputFile[] {
  const inputs = intents.flatMap((intent) => intent.inputs).filter(([item]) => includesItem(items, item));
  return inputs.filter(([, path, stamp]) => {
    const now = readStamp(path);
    return now === undefined || now !== (stamp ?? now);
  });
}

/**
 * Returns the interrupted items that must not run again, because an input file is missing or has changed. Such an item may have finished.
 * `readStamp` returns the present state of a file.
 */
export const findInDoubt = (intents: readonly Intent[], interrupted: Ranges, readStamp: StampReader): Ranges =>
  toItemRanges(findChangedInputs(intents, interrupted, readStamp).map(([item]) => item));
