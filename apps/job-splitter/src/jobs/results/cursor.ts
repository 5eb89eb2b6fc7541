import { Fault } from '@das/contracts';
import type { ReadPosition } from '@das/store-core';

/** Returns the fault for an invalid cursor. `expected` says where the client gets a valid one. */
export const createCursorFault = (expected = '`next` of the previous page', field = 'cursor'): Fault =>
  new Fault('REQUEST_INVALID', 'the cursor is not valid', { field, expected });

/**
 * Parses a cursor that consists of `count` numbers, separated by dots.
 * @throws Fault REQUEST_INVALID.
 */
export function parseCursor(cursor: string, count: number): number[] {
  const numbers = cursor.split('.');
  if (numbers.length !== count || !numbers.every((text) => /^\d{1,15}$/.test(text)))
    throw createCursorFault('the das-next header of the previous page');
  return numbers.map(Number);
}

/** The position of a reader of the results in input order. */
export type ItemCursor = Omit<ReadPosition, 'bytes'>;

/** Returns `<first unread item>.<first item of the last row + 1>.<seq of that row>`. */
export const formatItemCursor = ({ last = { from: -1, seq: 0 }, reach }: ItemCursor): string =>
  `${reach}.${last.from + 1}.${last.seq}`;

/** @throws Fault REQUEST_INVALID. */
export function parseItemCursor(cursor: string): ItemCursor {
  const [reach = 0, next = 0, seq = 0] = parseCursor(cursor, 3);
  return { reach, last: { from: next - 1, seq } };
}
