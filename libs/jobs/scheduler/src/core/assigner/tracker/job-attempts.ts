import type { NodeId } from '@das/kernel';
import type { LiveAttempt } from './tracked-node.js';

/**
 * The live attempts of one job on each node, and their job slots. A job slot is a number from 1 that no other live attempt of the job has.
 * Commands get it as {%}. The store does not keep it, so the number of a loaded attempt is unknown until a heartbeat reports it.
 */
export class JobAttempts {
  count = 0;
  /** Sum of the slots that the attempts occupy. */
  slots = 0;
  /** Number of extra attempts. They occupy no slot. */
  extras = 0;
  /** The attempts that the store has assigned without the leader, because their nodes had a free slot. */
  readonly direct = new Set<LiveAttempt>();
  readonly #onNode = new Map<NodeId, number>();
  readonly #used = new Set<number>();
  /** No lower number is free. */
  #lowest = 1;
  #unnumbered = 0;

  /** True if a new number could be that of a running attempt. */
  get hasUnnumbered(): boolean {
    return this.#unnumbered > 0;
  }

  countOn(node: NodeId): number {
    return this.#onNode.get(node) ?? 0;
  }

  add({ node, slots }: LiveAttempt): void {
    this.count += 1;
    this.slots += slots;
    this.#onNode.set(node, this.countOn(node) + 1);
    this.#unnumbered += 1;
  }

  /** Gives an attempt without a number this one, or else the lowest that is free. */
  number(live: LiveAttempt, jobSlot?: number): void {
    if (live.jobSlot !== undefined) return;
    while (this.#used.has(this.#lowest)) this.#lowest += 1;
    live.jobSlot = jobSlot ?? this.#lowest;
    this.#used.add(live.jobSlot);
    this.#unnumbered -= 1;
  }

  resize(live: LiveAttempt, slots: number): void {
    this.slots += slots - live.slots;
    live.slots = slots;
  }

  delete(live: LiveAttempt): void {
    const { node, slots, isExtra, jobSlot } = live;
    this.direct.delete(live);
    if (isExtra) this.extras -= 1;
    this.count -= 1;
    this.slots -= slots;
    if (this.countOn(node) > 1) this.#onNode.set(node, this.countOn(node) - 1);
    else this.#onNode.delete(node);
    if (jobSlot === undefined) {
      this.#unnumbered -= 1;
      return;
    }
    this.#used.delete(jobSlot);
    this.#lowest = Math.min(this.#lowest, jobSlot);
  }
}
