import { isUtf8 } from 'node:buffer';
import { type OutputBytes, inlineOutput } from '@das/contracts';
import type { Upload } from '../files/upload.js';

/** Collects one stream of one item. Few bytes stay in memory. More bytes go to an object while they arrive. */
export class StreamCollector {
  #chunks: Uint8Array[] = [];
  #upload: Upload | undefined;
  #bytes = 0;
  #lostBytes = 0;

  constructor(private readonly startUpload: () => Upload) {}

  get bytes(): number {
    return this.#bytes;
  }

  /** The bytes that arrived after the storage had refused the object. */
  get lostBytes(): number {
    return this.#lostBytes;
  }

  /** If this returns a promise, the command must wait for it. */
  add(chunk: Uint8Array): void | Promise<void> {
    this.#bytes += chunk.length;
    if (this.#upload?.hasFailed === true) {
      this.#lostBytes += chunk.length;
      return;
    }
    if (this.#upload !== undefined) return this.#upload.write(chunk);
    this.#chunks.push(chunk);
    if (this.#bytes > inlineOutput.textBytesMax) return this.#spill().write(this.#takeChunks());
  }

  /** Returns the form of the bytes in a result, if it needs no object. */
  toInline(): OutputBytes | undefined {
    if (this.#upload !== undefined) return undefined;
    if (this.#bytes === 0) return '';
    const all = Buffer.concat(this.#chunks);
    // JSON would need six characters for each NUL, and `grep` and `git` do not count such data as text either.
    if (isUtf8(all) && !all.includes(0)) return all.toString();
    return all.length > inlineOutput.binaryBytesMax
      ? undefined
      : { $bytes: all.length, base64: all.toString('base64') };
  }

  /** Completes the object with the bytes. @throws the fault of the storage. */
  async toObject(): Promise<OutputBytes> {
    if (this.#bytes === 0) return '';
    if (this.#upload === undefined) await this.#spill().write(this.#takeChunks());
    const { sha256, crc32 } = await this.#spill().end();
    return { $bytes: this.#bytes, sha256, crc32 };
  }

  /** Deletes an incomplete object. */
  discard(): void {
    this.#upload?.cancel();
  }

  #spill(): Upload {
    return (this.#upload ??= this.startUpload());
  }

  #takeChunks(): Uint8Array {
    return Buffer.concat(this.#chunks.splice(0));
  }
}
