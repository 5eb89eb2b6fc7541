import { pickOffset, shuffle } from './random.js';
import type { Member, Rng } from './types.js';

/** Returns whether the member is present: alive or suspect. */
export function isPresent(member: Member): boolean {
  return member.state === 'alive' || member.state === 'suspect';
}

/** All members that a node knows, in the order in which it probes them. Dead and left members stay in the table for some time. */
export class MemberTable {
  #list: Member[] = [];
  /** The position of each name in the list. */
  readonly #index = new Map<string, number>();

  /** Number of known members, including dead and left ones. In the formulas of the protocol, this number is called n. */
  get size(): number {
    return this.#list.length;
  }

  /** All members in probe order. */
  get all(): readonly Member[] {
    return this.#list;
  }

  getAt(position: number): Member | undefined {
    return this.#list[position];
  }

  get(name: string): Member | undefined {
    const position = this.#index.get(name);
    return position === undefined ? undefined : this.#list[position];
  }

  /** Inserts a new member at a random position, so that all nodes probe in different orders (SWIM §4.3). */
  add(member: Member, rng: Rng): void {
    const position = pickOffset(this.#list.length, rng);
    const displaced = this.#list[position];
    this.#place(member, displaced === undefined ? 0 : position);
    if (displaced !== undefined) this.#place(displaced, this.#list.length);
  }

  /** Swaps two members in the probe order. */
  exchange(a: number, b: number): void {
    const first = this.#list[a];
    const second = this.#list[b];
    if (a === b || first === undefined || second === undefined) return;
    this.#place(first, b);
    this.#place(second, a);
  }

  /** Replaces the record of a known member. */
  update(member: Member): void {
    const position = this.#index.get(member.name);
    if (position !== undefined) this.#list[position] = member;
  }

  /**
   * Removes members that have been dead or left for longer than `keepMs`, and returns them. Then shuffles the other members, so that the
   * next probes have a new order.
   */
  reap(now: number, keepMs: number, rng: Rng): Member[] {
    const isStale = (member: Member): boolean => !isPresent(member) && now - member.stateChange > keepMs;
    const forgotten = this.#list.filter(isStale);
    this.#list = this.#list.filter((member) => !isStale(member));
    shuffle(this.#list, rng);
    this.#index.clear();
    this.#list.forEach((member, i) => this.#index.set(member.name, i));
    return forgotten;
  }

  #place(member: Member, position: number): void {
    this.#list[position] = member;
    this.#index.set(member.name, position);
  }
}
