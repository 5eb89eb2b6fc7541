import { type OutputRow, findObjects, keepResults, limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { StoreClient } from '@das/store-client';

/** Maximum size of a row (bytes). A request is sent when it has this size, so it never exceeds a page. */
const rowBytesMax = limits.pageBytesMax / 2;
const rowsPerRequestMax = 1_000;
/** A character has at most three bytes, so this many fit into one row. */
const runCharsMax = rowBytesMax / 4;

/** Writes kept output to a job that has not started. The items may arrive in any order. */
export class KeptRows {
  #rows: OutputRow[] = [];
  #chunks: Uint8Array[] = [];
  #objects = new Set<string>();
  #bytes = 0;

  constructor(
    private readonly store: Pick<StoreClient, 'ask'>,
    private readonly job: JobId,
    private readonly kind: 'map' | 'files',
    private readonly source: JobId,
  ) {}

  /** Adds results, which have no line ends. Short results of consecutive items are encoded together, which is much faster. */
  async addResults(results: readonly { readonly item: number; readonly result: string }[]): Promise<void> {
    let first = 0;
    let chars = 0;
    let run: string[] = [];
    for (const { item, result } of results) {
      if (run.length > 0 && (item !== first + run.length || chars + result.length >= runCharsMax)) {
        await this.add(first, `${run.join('\n')}\n`, run.length);
        run = [];
      }
      if (run.length === 0) {
        first = item;
        chars = 0;
      }
      run.push(result);
      chars += result.length + 1;
    }
    if (run.length > 0) await this.add(first, `${run.join('\n')}\n`, run.length);
  }

  /** Adds the complete output of `count` items. Consecutive results share a row, and a large output of one item gets several rows. */
  async add(item: number, lines: string, count = 1): Promise<void> {
    const { kind } = this;
    const output = Buffer.from(lines);
    for (let seq = 0, at = 0; at < output.length; seq++) {
      const piece = output.subarray(at, (at = this.#findRowEnd(output, at)));
      const last = this.#rows.at(-1);
      const fits = last?.to === item && last.seq === 0 && last.bytes + output.length <= rowBytesMax;
      if (kind === 'map' && fits) Object.assign(last, { to: item + count, bytes: last.bytes + piece.length });
      else this.#rows.push({ kind, bucket: 0, from: item, to: item + count, seq, bytes: piece.length });
      this.#chunks.push(piece);
      this.#bytes += piece.length;
      if (this.#bytes >= rowBytesMax || this.#rows.length >= rowsPerRequestMax) await this.send();
    }
  }

  /** Adds the object of a kept file, so that the store keeps it for the job. */
  async addObject(sha256: string): Promise<void> {
    if (this.#objects.add(sha256).size >= limits.objectsPerRequestMax) await this.send();
  }

  /** A row of files must end with a complete line. */
  #findRowEnd(output: Uint8Array, from: number): number {
    const end = from + rowBytesMax;
    return this.kind === 'files' && end < output.length ? output.lastIndexOf(10, end - 1) + 1 : end;
  }

  /** A worker can write any digest into a list of files. So the job gets only the objects that its source holds. */
  async #listHeldObjects(): Promise<string[]> {
    if (this.#objects.size === 0) return [];
    const { body } = await this.store.ask(findObjects, { objects: [...this.#objects], heldBy: this.source });
    return body.objects.map(({ sha256 }) => sha256);
  }

  /** Stores the added rows. Even without rows, the request shows the store that the submission is still active. */
  async send(): Promise<void> {
    const request = { job: this.job, rows: this.#rows, objects: await this.#listHeldObjects() };
    await this.store.ask(keepResults, request, Buffer.concat(this.#chunks));
    this.#rows = [];
    this.#chunks = [];
    this.#objects = new Set();
    this.#bytes = 0;
  }
}
