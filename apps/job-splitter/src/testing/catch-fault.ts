import { Fault } from '@das/contracts';

/** Returns the fault that `act` throws. @throws Error if it throws none; any other error. */
export function catchFault(act: () => unknown): Fault {
  try {
    act();
  } catch (error) {
    if (error instanceof Fault) return error;
    throw error;
  }
  throw new Error('expected a fault');
}
