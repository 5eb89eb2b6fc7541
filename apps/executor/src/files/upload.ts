import { PassThrough } from 'node:stream';

/** The names of stored bytes. */
interface Stored {
  readonly sha256: string;
  readonly crc32?: number;
}

/** Stores bytes while they arrive. */
export class Upload {
  readonly #bytes = new PassThrough();
  readonly #stored: Promise<Stored>;
  #endWrite: () => void = () => undefined;

  constructor(store: (bytes: AsyncIterable<Uint8Array>) => Promise<Stored>) {
    // If storing fails, the stream is destroyed. `end` reports the error.
    this.#bytes.on('error', () => undefined);
    this.#stored = store(this.#bytes);
    // A destroyed stream never completes the write that waits.
    this.#stored.catch(() => this.#endWrite());
  }

  /** True if the storage has refused the object. Further bytes are dropped, and {@link end} throws the reason. */
  get hasFailed(): boolean {
    return this.#bytes.destroyed;
  }

  write(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve) => this.#bytes.write(bytes, (this.#endWrite = () => resolve())));
  }

  end(): Promise<Stored> {
    this.#bytes.end();
    return this.#stored;
  }

  cancel(): void {
    this.#bytes.destroy(new Error('the upload was cancelled'));
  }
}
