import type { Vote } from '../core/raft/types.js';

/**
 * Role: keeps the votes of a voter across restarts. Only one process may use the store at a time.
 * Ordering: the caller makes one call at a time.
 */
export interface VoteStore {
  /** Returns `empty` if nothing was ever written, and `corrupt` if the stored vote cannot be read. */
  load(): Promise<Vote | 'empty' | 'corrupt'>;
  /**
   * Saves a vote. Resolves when the vote would survive a crash of the machine. Rejects a lower round, and another vote in the same round.
   * @throws {@link VoteStoreError}, or the error of the disk. The store then contains the previous vote or this one.
   */
  save(vote: Vote): Promise<void>;
}
