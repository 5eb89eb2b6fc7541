import { limits, createFieldFault } from '@das/contracts';
import { type Axis, type Grid, InputError, parseGrid as parse } from '@das/input';

/** Checks the grid of a submission. With `keepsText`, a command must get each value as it was typed. @throws Fault REQUEST_INVALID. */
export function parseGrid(given: Grid, keepsText = false): Axis[] {
  try {
    return parse(given, keepsText, limits.itemBytesMax);
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    throw createFieldFault('input.grid', error.message, error.details);
  }
}
