import type { CommitRequest, OutputKind, OutputRow, PartKind, Range, Fault } from '@das/contracts';
import { createRequestFault } from './invalid-request.js';
import type { StoredPart } from './parts.js';

const rowKinds: Readonly<Record<PartKind, readonly OutputKind[]>> = {
  split: [],
  map: ['map', 'shuffle', 'files'],
  reduce: ['reduce', 'files'],
  gather: ['gather', 'files'],
  main: ['main', 'files'],
};

/**
 * Rejects a commit if its ranges of items do not cover the part exactly, or if a row does not belong to the part.
 * @throws Fault REQUEST_INVALID. Nothing has changed, and the same request will fail again.
 */
export function checkCommit(part: StoredPart, request: CommitRequest): void {
  if (request.fatal !== undefined) return checkFatal(request);
  if (request.kept !== undefined && (part.kind !== 'map' || request.usesLocks === true))
    throw createRequestFault('kept', 'a map part that has requested no lock, because locks end with the attempt');
  checkPartition(part, request);
  checkRows(part, request.done, request.rows);
  const finished = part.kind === 'split' && request.done.length > 0;
  if (finished !== (request.sealed !== undefined))
    throw createRequestFault('sealed', 'the number of items if `split` is done, otherwise nothing');
}

function checkFatal(request: CommitRequest): void {
  const alone =
    request.done.length + request.failures.length + request.rows.length === 0 && !request.sealed && !request.kept;
  if (!alone)
    throw createRequestFault(
      'fatal',
      'no finished or kept items, failures, rows or seal, because the complete part failed',
    );
}

function checkPartition(part: StoredPart, request: CommitRequest): void {
  const failed = request.failures.map(({ item }) => ({ from: item, to: item + 1 }));
  const open = [...request.unfinished, ...(request.kept ? [request.kept] : [])];
  const pieces = [...request.done, ...failed, ...open].sort((a, b) => a.from - b.from || a.to - b.to);
  let at = part.from;
  for (const piece of pieces) {
    if (piece.from !== at || piece.to <= piece.from || piece.to > part.to) throw createPartitionFault(part, piece);
    at = piece.to;
  }
  if (at !== part.to) throw createPartitionFault(part, { from: at, to: part.to });
  // A commit that only divides its part also makes progress, because the new parts are smaller.
  if (request.done.length + request.failures.length === 0 && open.length < 2)
    throw createRequestFault(
      'unfinished',
      'at least one finished or failed item; return the attempt instead of committing nothing',
    );
}

function createPartitionFault(part: StoredPart, piece: Range): Fault {
  return createRequestFault(
    'done',
    `done, failures, unfinished and kept to partition the items ${part.from} to ${part.to} of ${part.part}, but ` +
      `[${piece.from}, ${piece.to}) does not fit`,
  );
}

/**
 * Checks that all rows belong to finished items, and that no two rows have the same position.
 * @throws Fault REQUEST_INVALID. Nothing has changed.
 */
export function checkRows(part: StoredPart, done: readonly Range[], rows: readonly OutputRow[]): void {
  const places = new Set<string>();
  for (const row of rows) {
    const place = `${row.kind} ${row.bucket} ${row.from} ${row.seq}`;
    if (places.has(place)) throw createRequestFault('rows', `only one row at ${place}`);
    places.add(place);
    if (!rowKinds[part.kind].includes(row.kind))
      throw createRequestFault('rows', `no ${row.kind} rows from ${part.part}`);
    if (!isRowInside(part.kind, done, row))
      throw createRequestFault('rows', `row ${place} to belong to finished items`);
  }
}

/**
 * Returns whether a row belongs to the finished ranges. For a step, only the start of the row matters, because the rows of a step do not
 * belong to single items.
 */
export function isRowInside(kind: PartKind, done: readonly Range[], row: Pick<OutputRow, 'from' | 'to'>): boolean {
  if (kind !== 'map') return done.some(({ from, to }) => row.from >= from && row.from < to);
  return row.to > row.from && done.some(({ from, to }) => row.from >= from && row.to <= to);
}
