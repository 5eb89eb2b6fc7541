import type { OutputStream } from '@das/contracts';

export type Write = (bytes: Uint8Array) => Promise<void>;

/** Short pieces are written together, up to this size (bytes). A write for each item would cost more than a short item. */
const batchBytes = 64 * 1024;

/** Writes to two streams in the order of the calls. A stream without a destination is dropped. */
export class BatchWriter {
  #stream: OutputStream = 'stdout';
  #pieces: Uint8Array[] = [];
  #bytes = 0;

  constructor(readonly into: Partial<Record<OutputStream, Write | undefined>>) {}

  async write(stream: OutputStream, bytes: Uint8Array): Promise<void> {
    if (this.into[stream] === undefined || bytes.length === 0) return;
    if (stream !== this.#stream) await this.flush();
    this.#stream = stream;
    this.#pieces.push(bytes);
    if ((this.#bytes += bytes.length) >= batchBytes) await this.flush();
  }

  async flush(): Promise<void> {
    const [first, ...more] = this.#pieces;
    [this.#pieces, this.#bytes] = [[], 0];
    if (first !== undefined)
      await this.into[this.#stream]?.(more.length === 0 ? first : Buffer.concat([first, ...more]));
  }
}
