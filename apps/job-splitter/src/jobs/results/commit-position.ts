import type { ReplyOf, readOutput } from '@das/contracts';
import type { RowPosition } from '@das/store-core';
import { type LinePosition, labelLines } from '../item-lines.js';
import type { StoredResults } from '../job-signals.service.js';
import { createCursorFault } from './cursor.js';

/** Position among the results of a job in the order of their commits. It depends only on stored data, so it is valid on every node. */
export interface CommitPosition {
  readonly generation: number;
  readonly commit: number;
  /** The last row that was read, and the next line. Omitted if all rows of `commit` were read. */
  readonly inside?: RowPosition & LinePosition;
}

/** Labelled lines, and the position after them. */
export interface LabelledPage {
  readonly bytes: Uint8Array;
  readonly position: CommitPosition;
}

const lineStart: LinePosition = { item: 0, isOpen: false };

/** Returns the position before all results. */
export const createFirstPosition = (generation: number): CommitPosition => ({
  generation,
  commit: 0,
  inside: { from: -1, seq: 0, ...lineStart },
});

/** Returns the field `after` for `readOutput`. */
export const toLastRow = ({ commit, inside }: CommitPosition): RowPosition & { readonly commit: number } =>
  inside ? { commit, from: inside.from, seq: inside.seq } : { commit: commit + 1, from: -1, seq: 0 };

/** Labels the page that the store returned for `before`. A commit is atomic, so the last page ends with a complete commit. */
export function takeStoredPage(
  before: CommitPosition,
  { rows, more }: Pick<ReplyOf<typeof readOutput>, 'rows' | 'more'>,
  raw: Uint8Array,
): LabelledPage {
  const { bytes, position: line } = labelLines(rows, raw, before.inside ?? lineStart);
  const last = rows.at(-1);
  const inside = more && last && { from: last.from, seq: last.seq, ...line };
  const commit = last?.commit ?? before.commit;
  return { bytes, position: { generation: before.generation, commit, ...(inside && { inside }) } };
}

/**
 * Labels the results that announcements contain. Returns undefined if the caller must read from the store: a commit is missing, or its
 * results are not in its announcement.
 */
export function takeAnnounced(before: CommitPosition, commits: readonly StoredResults[]): LabelledPage | undefined {
  if (before.inside) return undefined;
  const pieces: Uint8Array[] = [];
  let last = before.commit;
  for (const { generation, commit, output } of [...commits].sort((a, b) => a.commit - b.commit)) {
    if (commit <= last) continue;
    if (generation !== before.generation || commit !== last + 1 || output === undefined) return undefined;
    pieces.push(labelLines(output.rows, Buffer.from(output.lines), lineStart).bytes);
    last = commit;
  }
  return { bytes: Buffer.concat(pieces), position: { generation: before.generation, commit: last } };
}

/** Formats a cursor: `<generation>.<commit>`, and within a commit also `.<from>.<seq>.<item>`. A final `+` marks an incomplete line. */
export const formatCommitCursor = ({ generation, commit, inside }: CommitPosition): string =>
  `${generation}.${commit}${inside ? `.${inside.from}.${inside.seq}.${inside.item}${inside.isOpen ? '+' : ''}` : ''}`;

/** @throws Fault REQUEST_INVALID. */
export function parseCommitCursor(cursor: string): CommitPosition {
  const match = /^(\d{1,9})\.(\d{1,9})(?:\.(-1|\d{1,15})\.(\d{1,9})\.(\d{1,15})(\+?))?$/.exec(cursor);
  if (match === null) throw createCursorFault('a cursor from the results of this job', 'after');
  const [generation = 0, commit = 0, from = 0, seq = 0, item = 0] = match.slice(1, 6).map(Number);
  return { generation, commit, ...(match[3] && { inside: { from, seq, item, isOpen: match[6] === '+' } }) };
}
