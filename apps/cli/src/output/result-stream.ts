import type { JobView } from '@das/contracts';

const failureStart = Buffer.from('{"$failed":');
const newline = 0x0a;

/**
 * Writes the results of a running job while they arrive. Keeps back the last line if it begins with `{"$failed":`. That line is either a
 * result, or the node's message that the job did not succeed. If the line is a result, the caller must call {@link takeKept} to write it.
 */
export class FollowedResult {
  #kept: Buffer = Buffer.alloc(0);
  #atLineStart = true;

  constructor(private readonly write: (bytes: Uint8Array) => Promise<void>) {}

  async take(bytes: Uint8Array): Promise<void> {
    const all = Buffer.concat([this.#kept, bytes]);
    const cut = this.#findFailureLine(all);
    const line = cut === 0 ? this.#atLineStart : all[cut - 1] === newline;
    this.#kept = all.subarray(cut);
    this.#atLineStart = line;
    if (cut > 0) await this.write(all.subarray(0, cut));
  }

  /**
   * Writes the last line, if {@link take} has not written it yet. Call this function only if the job has succeeded. Otherwise, the line may
   * be the node's failure message instead of a result.
   */
  async takeKept(): Promise<void> {
    const kept = this.#kept;
    this.#kept = Buffer.alloc(0);
    await this.write(kept);
  }

  /** Returns the position at which the last line starts if that line may be a failure message. Otherwise returns the length of the data. */
  #findFailureLine(all: Buffer): number {
    const start = all.subarray(0, -1).lastIndexOf(newline) + 1;
    if (start === 0 && !this.#atLineStart) return all.length;
    const line = all.subarray(start);
    const known = Math.min(line.length, failureStart.length);
    return line.subarray(0, known).equals(failureStart.subarray(0, known)) ? start : all.length;
  }
}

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
