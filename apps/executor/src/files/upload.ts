import { PassThrough } from 'node:stream';
import type { JobId } from '@das/kernel';
import type { FileStorage } from './file-writer.js';

/** Stores bytes while they arrive. */
export class Upload {
  readonly #bytes = new PassThrough();
  readonly #stored: Promise<{ readonly sha256: string }>;
  #endWrite: () => void = () => undefined;

  constructor(storage: FileStorage, job: JobId) {
    // If storing fails, the stream is destroyed. `end` reports the error.
    this.#bytes.on('error', () => undefined);
    this.#stored = storage.store(this.#bytes, { job });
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

  async end(): Promise<string> {
    this.#bytes.end();
    return (await this.#stored).sha256;
  }

  cancel(): void {
    this.#bytes.destroy(new Error('the upload was cancelled'));
  }
}
