import type { FileChange } from '@das/contracts/file-protocol';
import type { DiskEntry } from './dry-run.js';

/*
 * Decides between two writers that replace the same file without reading it. As in GNU parallel, the last one wins. Nothing tells the write
 * of a local item from an edit of the user, so a part overwrites only what it has seen, or what an earlier part has returned.
 */

export type Expectation = Extract<FileChange, { kind: 'expect' }>;
export type WholeContent = Extract<FileChange, { kind: 'create' | 'write' }>;

/** Returns whether the content after a change has no byte of the old file. */
export const isWholeContent = (change: FileChange): change is WholeContent =>
  change.kind === 'create' || (change.kind === 'write' && change.keptBytes === 0);

/** Returns a text that identifies the content of a file. A replay sets the time of the item, to the nanosecond. */
export const toContentStamp = (bytes: number | string, modifiedNs = ''): string => `${bytes} ${modifiedNs}`;

/**
 * Returns which content stays if a file is no longer what a part has seen, or undefined for a conflict. `returned` is the stamp of the content
 * that a part of the job has last returned to this path.
 */
export function chooseWinner(
  { yields }: Expectation,
  change: WholeContent | undefined,
  found: DiskEntry | undefined,
  returned: string | undefined,
): 'part' | 'disk' | undefined {
  if (yields === undefined || change === undefined || found?.kind !== 'file') return undefined;
  const { bytes, modifiedNs } = found.identity;
  const stamp = toContentStamp(bytes, modifiedNs);
  // After `chmod`, the file still has its old content, which must not pass for a result.
  if (yields.old !== undefined && stamp === toContentStamp(yields.old.bytes, yields.old.modifiedNs)) return undefined;
  const isLater = BigInt(change.set.modifiedNs ?? 0) > BigInt(modifiedNs);
  return isLater && returned === stamp ? 'part' : 'disk';
}
