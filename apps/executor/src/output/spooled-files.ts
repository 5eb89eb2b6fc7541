import type { Assignment } from '@das/contracts';
import type { AttemptKey } from '@das/execution';

/** The output files that wait on disk. */
export interface SpooledFiles {
  /** Total size of the files (bytes). */
  readonly bytes: number;
  /** Returns whether files of the attempt wait on disk. */
  has(key: AttemptKey): boolean;
  /** Finds the files that are on disk from before a restart. Deletes the files of attempts that are not in `kept`. */
  open(kept: Iterable<AttemptKey>): Promise<void>;
  /**
   * Stores the files of an attempt as objects. With `signal`, repeats each failed request, and calls `onFailed`.
   * @throws Fault, for example because the storage is unavailable.
   */
  send(assignment: Assignment, signal?: AbortSignal, onFailed?: () => void): Promise<void>;
  remove(key: AttemptKey): Promise<void>;
}
