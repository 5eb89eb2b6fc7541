import { type CommandOutcome, type OutputStream, readOutputBytes } from '@das/contracts';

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

/** Prints the bytes of items that have ended: for each one its standard output, and then its standard error. */
export class ItemPrinter {
  constructor(
    private readonly writer: BatchWriter,
    private readonly readObject: (sha256: string) => AsyncIterable<Uint8Array>,
  ) {}

  /** @throws OutputClosedError, OutputError; the errors of `readObject`. */
  async print(outcomes: readonly CommandOutcome[]): Promise<void> {
    for (const { output } of outcomes)
      for (const stream of ['stdout', 'stderr'] as const)
        if (this.writer.into[stream] !== undefined)
          for await (const bytes of readOutputBytes(output[stream], this.readObject))
            await this.writer.write(stream, bytes);
    await this.writer.flush();
  }
}
