import { join } from 'node:path';

/** While the first folder exists, the executors of the home report that their machine requests nodes. */
export const getAllocatorFolders = (home: string): Record<'allocators' | 'ledgers', string> => ({
  allocators: join(home, 'allocators'),
  ledgers: join(home, 'allocations'),
});
