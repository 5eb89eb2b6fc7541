/* For each item of a new job, the newest earlier job that contains it decides whether it is done (ADR 26). */
import { LineIndex } from './line-index.js';

/** State of a claim that is not done, and whose items have different lines. */
const different = 0;
/** State of a claim that is not done, and whose items have exactly the same lines. So they have the same result. */
const equal = 1;
/** State of a claim that is done. */
const done = 2;

/** Connects the items of one earlier job with the items of a new one. */
export interface ItemMatch {
  /** Records that an earlier item is done. Returns the new item that gets its result, if any. */
  finish(earlier: number): number | undefined;
  /** Records that an earlier item may have finished, so that none of its lines must run. */
  markInDoubt(earlier: number): void;
  /** Returns the new items that have such a line. */
  listInDoubt(): Iterable<number>;
  /** Returns the new item that runs an earlier item again, if any. */
  findRepeat(earlier: number): number | undefined;
  /** Returns 1 for each new item that is done. `mixed` is an item of which only some lines are done. */
  listDone(): { readonly isDone: Uint8Array; readonly mixed?: number | undefined };
}

/**
 * Compares items by their values. An item consists of lines, each with a key; only the groups of `-n` and `-X` have several. The second
 * line with a key matches only the second line with that key in another job, so equal items count as often as they occur.
 *
 * Add all new items first. Then take the earlier jobs, newest first: call `beginJob`, `claim` for each item in order, and then `finish`.
 */
export class SeriesMatch implements ItemMatch {
  readonly #index: LineIndex;
  readonly #itemOfLine: number[] = [];
  /** The first line of each item, and the end of the last one. */
  readonly #starts: number[] = [0];
  /** A claim is an earlier item that decides lines. Each line has the number of its claim, or -1. A million objects would be slow. */
  readonly #claimOfLine: number[] = [];
  /** For each claim: the earlier item, the new item with its first line, and its state. */
  readonly #claims = { earlier: [] as number[], item: [] as number[], state: [] as number[] };
  readonly #claimsInDoubt = new Set<number>();
  #decided = 0;
  /** The first claim of the current job, and the line that it has last matched for the first line of each repeated key. */
  #firstClaim = 0;
  readonly #matched = new Map<number, number>();

  /** `seed` should be random, see {@link LineIndex}. */
  constructor(seed = 0) {
    this.#index = new LineIndex(seed);
  }

  get items(): number {
    return this.#starts.length - 1;
  }

  get lines(): number {
    return this.#itemOfLine.length;
  }

  /** Whether older jobs have nothing left to decide. */
  get isComplete(): boolean {
    return this.#decided === this.lines;
  }

  /** Whether the current job decides any line. */
  get hasClaims(): boolean {
    return this.#claims.item.length > this.#firstClaim;
  }

  addItem(keys: readonly string[]): void {
    for (const key of keys) {
      this.#index.add(key);
      this.#itemOfLine.push(this.items);
      this.#claimOfLine.push(-1);
    }
    this.#starts.push(this.lines);
  }

  beginJob(): void {
    this.#firstClaim = this.#claims.item.length;
    this.#matched.clear();
  }

  /** Lets an earlier item decide its lines, unless a newer job has done so. Returns the new item with the first of them. */
  claim(earlier: number, keys: readonly string[]): number | undefined {
    let item: number | undefined;
    let at = 0;
    let unmoved = 0;
    for (const key of keys) {
      const line = this.#findLine(key);
      if (line !== undefined && this.#claimOfLine[line] === -1) {
        item ??= this.#itemOfLine[line]!;
        if (line === this.#starts[item]! + at) unmoved += 1;
        this.#claimOfLine[line] = this.#claims.item.length;
        this.#decided += 1;
      }
      at += 1;
    }
    if (item === undefined) return undefined;
    const isEqual = unmoved === keys.length && unmoved === this.#starts[item + 1]! - this.#starts[item]!;
    this.#claims.earlier.push(earlier);
    this.#claims.item.push(item);
    this.#claims.state.push(isEqual ? equal : different);
    return item;
  }

  #findLine(key: string): number | undefined {
    const first = this.#index.findFirst(key);
    if (first === undefined || this.#index.findNext(first) === undefined) return first;
    const last = this.#matched.get(first);
    const line = last === undefined ? first : this.#index.findNext(last);
    if (line !== undefined) this.#matched.set(first, line);
    return line;
  }

  /** Returns the claim of an item of the current job. The claims are in the order of their items. */
  #findClaim(item: number): number | undefined {
    const { earlier } = this.#claims;
    let low = this.#firstClaim;
    let high = earlier.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (earlier[middle]! < item) low = middle + 1;
      else high = middle;
    }
    return earlier[low] === item ? low : undefined;
  }

  #findOpenClaim(item: number): number | undefined {
    const claim = this.#findClaim(item);
    return claim === undefined || this.#isSettled(claim) ? undefined : claim;
  }

  /** Returns whether the lines of a claim do not run. */
  #isSettled(claim: number): boolean {
    return claim >= 0 && (this.#claims.state[claim] === done || this.#claimsInDoubt.has(claim));
  }

  markInDoubt(earlier: number): void {
    const claim = this.#findClaim(earlier);
    if (claim !== undefined) this.#claimsInDoubt.add(claim);
  }

  listInDoubt(): number[] {
    return this.#itemOfLine.filter((_, line) => this.#claimsInDoubt.has(this.#claimOfLine[line]!));
  }

  /** Returns whether the new job has this item, and no job has decided its first line. */
  isUndecided(item: number): boolean {
    return item < this.items && this.#claimOfLine[this.#starts[item]!] === -1;
  }

  finish(earlier: number): number | undefined {
    const claim = this.#findOpenClaim(earlier);
    if (claim === undefined) return undefined;
    const isEqual = this.#claims.state[claim] === equal;
    this.#claims.state[claim] = done;
    return isEqual ? this.#claims.item[claim] : undefined;
  }

  findRepeat(earlier: number): number | undefined {
    const claim = this.#findOpenClaim(earlier);
    return claim === undefined ? undefined : this.#claims.item[claim];
  }

  /** Returns a new item that the current job contains, but has not finished. */
  findUnfinished(): number | undefined {
    const { item, state } = this.#claims;
    return item.find((_, claim) => claim >= this.#firstClaim && state[claim] !== done);
  }

  #isDone(line: number): boolean {
    const claim = this.#claimOfLine[line]!;
    return claim >= 0 && this.#claims.state[claim] === done;
  }

  listDone(): ReturnType<ItemMatch['listDone']> {
    const isDone = new Uint8Array(this.items);
    let mixed: number | undefined;
    this.#itemOfLine.forEach((item, line) => {
      if (line === this.#starts[item]) isDone[item] = Number(this.#isDone(line));
      else if (isDone[item] !== Number(this.#isDone(line))) mixed ??= item;
    });
    return { isDone, mixed };
  }

  /**
   * Returns the first line of each group, if the new job is cut so that no group mixes done lines with others. The done lines get the groups
   * that they had, so these keep their output. The same holds for lines in doubt.
   */
  regroup(): number[] {
    const getGroup = (line: number): number =>
      this.#isSettled(this.#claimOfLine[line]!) ? -1 - this.#claimOfLine[line]! : this.#itemOfLine[line]!;
    return [...this.#itemOfLine.keys()].filter((line) => line === 0 || getGroup(line) !== getGroup(line - 1));
  }
}

/** Compares items by their numbers. This needs only one byte for each item, so a resubmission can have any size. */
export class NumberMatch implements ItemMatch {
  readonly #isDone: Uint8Array;
  readonly #inDoubt = new Set<number>();

  constructor(items: number) {
    this.#isDone = new Uint8Array(items);
  }

  finish(earlier: number): number | undefined {
    const item = this.findRepeat(earlier);
    if (item !== undefined) this.#isDone[item] = 1;
    return item;
  }

  findRepeat(earlier: number): number | undefined {
    return this.#isDone[earlier] === 0 && !this.#inDoubt.has(earlier) ? earlier : undefined;
  }

  markInDoubt(earlier: number): void {
    this.#inDoubt.add(earlier);
  }

  listInDoubt(): Iterable<number> {
    return this.#inDoubt;
  }

  listDone(): ReturnType<ItemMatch['listDone']> {
    return { isDone: this.#isDone };
  }
}
