import { Fault } from '@das/contracts';

/**
 * Parses a cursor that consists of `count` numbers, separated by dots.
 * @throws Fault REQUEST_INVALID.
 */
export function parseCursor(cursor: string, count: number): number[] {
  const numbers = cursor.split('.');
  if (numbers.length !== count || !numbers.every((text) => /^\d{1,15}$/.test(text)))
    throw new Fault('REQUEST_INVALID', 'the cursor is not valid', {
      field: 'cursor',
      expected: 'the das-next header of the previous page',
    });
  return numbers.map(Number);
}
