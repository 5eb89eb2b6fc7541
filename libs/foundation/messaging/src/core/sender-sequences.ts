import { deleteOldest } from '@das/kernel';

/**
 * Maximum number of senders that one listener remembers. If there are more, it forgets the sender that has sent nothing for the longest
 * time. The next announcement of that sender is then reported as a `gap`.
 */
const sendersMax = 4096;

/**
 * Result of the comparison of an announcement with the previous one of its sender:
 * - `next`: no announcement is missing.
 * - `gap`: announcements before this one may be missing. They were lost, or sent before the listener subscribed.
 * - `duplicate`: this announcement has already arrived.
 * Duplicates are dropped. All other announcements are delivered.
 */
export type SequenceCheck = 'next' | 'gap' | 'duplicate';

/** The last sequence number of each sender, for one listener. It detects duplicate and lost announcements. */
export class SenderSequences {
  /** The number of the last announcement in each epoch of each sender. The entry without announcements for the longest time is first. */
  readonly #last = new Map<string, number>();
  /** The known senders, in the same order. */
  readonly #senders = new Set<string>();

  constructor(private readonly limit: number = sendersMax) {}

  /**
   * Checks and remembers one announcement. If a known sender has restarted (new epoch), the result is `gap`, because the last announcements
   * before the restart may have been lost.
   */
  checkSequence(from: string, epoch: string, seq: number): SequenceCheck {
    const key = `${from} ${epoch}`;
    const last = this.#last.get(key);
    if (last !== undefined && seq <= last) return 'duplicate';
    const hasRestarted = last === undefined && this.#senders.has(from);
    this.#last.delete(key);
    this.#last.set(key, seq);
    this.#senders.delete(from);
    this.#senders.add(from);
    deleteOldest(this.#last, this.limit);
    deleteOldest(this.#senders, this.limit);
    return seq === (last ?? 0) + 1 && !hasRestarted ? 'next' : 'gap';
  }
}
