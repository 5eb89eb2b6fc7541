import type { Vote } from '@das/election';
import { encodeSlot, mayFollow, readSlots } from '@das/election/testing';

/** How much of an interrupted write is on the disk after a crash. */
const afterCrash = ['nothing', 'torn', 'all'] as const;

/**
 * The vote store of one machine on a simulated disk. It uses the same format as the real files. A crash can lose a write that was not
 * synced.
 */
export class SimDisk {
  #slots: (string | undefined)[] = [undefined, undefined];
  #writing: { readonly slot: number; readonly text: string } | undefined;

  constructor(private readonly rng: () => number) {}

  load(): Vote | 'empty' | 'corrupt' {
    const read = readSlots(this.#slots);
    return typeof read === 'string' ? read : read.vote;
  }

  /**
   * Starts a write, which {@link sync} completes.
   * @throws Error if the vote contradicts an earlier one.
   */
  write(vote: Vote): void {
    const last = readSlots(this.#slots);
    if (typeof last !== 'string' && !mayFollow(last.vote, vote)) throw new Error('the vote contradicts an earlier one');
    const n = typeof last === 'string' ? 1 : last.n + 1;
    this.#writing = { slot: n % 2, text: encodeSlot({ vote, n }) };
  }

  sync(): void {
    if (this.#writing !== undefined) this.#slots[this.#writing.slot] = this.#writing.text;
    this.#writing = undefined;
  }

  /** Simulates a crash of the machine. If a write was not synced, the disk then contains nothing, a part or all of it. */
  crash(): void {
    const how = afterCrash[Math.floor(this.rng() * afterCrash.length)];
    if (this.#writing !== undefined && how === 'torn') {
      this.#slots[this.#writing.slot] = this.#writing.text.slice(0, Math.floor(this.rng() * this.#writing.text.length));
    }
    if (how === 'all') this.sync();
    this.#writing = undefined;
  }

  /** Replaces the disk by an empty or an unreadable one. */
  lose(): void {
    const rotten = this.rng() < 0.5 ? 'x' : undefined;
    this.#slots = [rotten, rotten];
  }
}
