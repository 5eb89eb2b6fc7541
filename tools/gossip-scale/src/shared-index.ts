import type { PositionIndex } from '@das/memberlist/internal';

const absent = -1;

/**
 * Maps names to positions in the table of one member. Thousands of members know the same names, so the names are stored once, and each
 * member stores only the positions. A separate map for each of 5,000 members would need a gigabyte.
 */
export class SharedIndex implements PositionIndex {
  readonly #positions: Int32Array;
  /** Positions of the names that are not in `ids`. */
  readonly #others = new Map<string, number>();

  /** `ids` contains a number for each shared name, counted from 0. The map must not change. */
  constructor(private readonly ids: ReadonlyMap<string, number>) {
    this.#positions = new Int32Array(ids.size).fill(absent);
  }

  get(name: string): number | undefined {
    const id = this.ids.get(name);
    if (id === undefined) return this.#others.get(name);
    const position = this.#positions[id];
    return position === absent ? undefined : position;
  }

  set(name: string, position: number): void {
    const id = this.ids.get(name);
    if (id === undefined) this.#others.set(name, position);
    else this.#positions[id] = position;
  }

  clear(): void {
    this.#positions.fill(absent);
    this.#others.clear();
  }
}
