import { Fault, limits } from '@das/contracts';
import { type Axis, type Grid, InputError, parseGrid as parse } from '@das/input';

/** Checks the grid of a submission. With `keepsText`, a command must get each value as it was typed. @throws Fault REQUEST_INVALID. */
export function parseGrid(given: Grid, keepsText = false): Axis[] {
  try {
    return parse(given, keepsText, limits.itemBytesMax);
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    throw new Fault('REQUEST_INVALID', `input.grid: ${error.message}`, { field: 'input.grid', ...error.details });
  }
}
