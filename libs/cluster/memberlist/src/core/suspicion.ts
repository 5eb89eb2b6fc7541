import { calculateRemainingSuspicion } from './timing.js';

/** Initial values of a suspicion; times in ms. */
export interface SuspicionTerms {
  readonly from: string;
  /**
   * Number of confirmations that reduce the suspicion to its minimum duration. If `k` is below 1, the suspicion has this duration from the
   * start.
   */
  readonly k: number;
  readonly minMs: number;
  readonly maxMs: number;
  readonly startedAt: number;
}

/** A suspicion that one member has failed. If the member does not refute the suspicion, the member is declared dead at {@link deadline}. */
export class Suspicion {
  /** Whether this node sends repeated reminders to the suspect. */
  reminds = false;
  readonly #suspecters: Set<string>;
  readonly #terms: SuspicionTerms;
  #deadline: number;

  constructor(terms: SuspicionTerms) {
    this.#terms = terms;
    this.#suspecters = new Set([terms.from]);
    this.#deadline = terms.startedAt + (terms.k < 1 ? terms.minMs : terms.maxMs);
  }

  /** Time at which the member is declared dead. */
  get deadline(): number {
    return this.#deadline;
  }

  /** Number of members that confirmed the suspicion, not counting the member that reported it first. */
  get confirmations(): number {
    return this.#suspecters.size - 1;
  }

  /**
   * Adds the confirmation of another member, which shortens the suspicion. Returns false if nothing changes: that member has already
   * confirmed the suspicion, or there are enough confirmations.
   */
  confirm(from: string): boolean {
    const { k, minMs, maxMs, startedAt } = this.#terms;
    if (this.confirmations >= k || this.#suspecters.has(from)) return false;
    this.#suspecters.add(from);
    this.#deadline = startedAt + calculateRemainingSuspicion(this.confirmations, k, 0, minMs, maxMs);
    return true;
  }
}
