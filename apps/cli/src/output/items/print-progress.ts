import { Condition } from '@das/api-client';

/** Counts the items whose output is written. `--resume` prints only what a job log lacks, so an item gets its line after its output. */
export class PrintProgress {
  readonly #changes = new Condition(new AbortController().signal);
  #printed = 0;
  #hasEnded = false;

  add(count: number): void {
    this.#printed += count;
    this.#changes.notify();
  }

  /** Must be called when nothing more is printed, also after an error. */
  end(): void {
    this.#hasEnded = true;
    this.#changes.notify();
  }

  /** Waits for the first `count` items. Returns how many of them are printed, which is less if the output has failed. */
  async waitFor(count: number): Promise<number> {
    await this.#changes.waitUntil(() => this.#hasEnded || this.#printed >= count);
    return Math.min(count, this.#printed);
  }
}
