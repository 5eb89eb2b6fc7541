import { join } from 'node:path';
import type { ClusterClient } from '@das/api-client';
import type { Clock } from '@das/kernel';
import type { Env } from '@das/platform/basics';

/** The process that runs the allocators of a home. */
export interface AllocatorHost {
  readonly home: string;
  readonly clock: Clock;
  readonly env: Env;
  /** The words that start the command line on a compute node. */
  readonly program: readonly string[];
  /** Returns a client that may invite nodes. */
  readonly connect: () => Promise<ClusterClient>;
  /** Returns the command `das join` for the cluster at `url`. It reads its invitation from standard input. */
  readonly formatJoinCommand: (url: string) => string;
  readonly warn: (text: string) => void;
}

/** While the first folder exists, the executors of the home report that their machine requests nodes. */
export const getAllocatorFolders = (home: string): Record<'allocators' | 'ledgers', string> => ({
  allocators: join(home, 'allocators'),
  ledgers: join(home, 'allocations'),
});
