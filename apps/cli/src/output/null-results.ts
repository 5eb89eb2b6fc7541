import type { JobView } from '@das/contracts';

const line = Buffer.from('null\n');

/** Detects a result that contains only `null` lines. In this case, the script probably prints its results instead of returning them. */
export class NullResults {
  #bytes = 0;
  #others = false;

  take(bytes: Uint8Array): void {
    // Compares the bytes with repeated `null` lines. The comparison usually ends at the first byte, because most results are not `null`.
    this.#others ||= bytes.some((byte, index) => byte !== line[(this.#bytes + index) % line.length]);
    this.#bytes += bytes.length;
  }

  /** Returns a note for the user if all results are `null`. Returns undefined if there is another value, or no result. */
  note({ id }: Pick<JobView, 'id'>): string | undefined {
    if (this.#others || this.#bytes === 0) return undefined;
    return `every result is null because the script returns nothing; \`das logs ${id}\` shows what it printed`;
  }
}
