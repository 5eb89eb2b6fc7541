import { executorMutants } from './mutants-executor.js';
import { journalMutants } from './mutants-journal.js';
import { schedulerMutants } from './mutants-scheduler.js';
import { speculativeAttemptMutants } from './mutants-speculative-attempts.js';
import { storeMutants } from './mutants-store.js';
import type { Mutant } from './mutant.js';

/** All mutants. The name of a mutant describes what goes wrong when its safety rule is disabled. */
export const mutants: Readonly<Record<string, Mutant>> = {
  ...storeMutants,
  ...schedulerMutants,
  ...executorMutants,
  ...speculativeAttemptMutants,
  ...journalMutants,
};
