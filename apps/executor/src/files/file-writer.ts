import { readSync } from 'node:fs';
import { readChunks, sha256 } from '@das/bundles';
import { type ObjectView, type OutputFile, limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type FoundFile, reopenFile } from './read-folder.js';

/** Stores bytes as objects. */
export interface FileStorage {
  store(bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, options: { readonly job: JobId }): Promise<ObjectView>;
}

/** Number of objects that are stored at the same time. */
const objectsAtOnce = 4;
/** A pack of output files has one page, so a reader of a single file needs only one request to the storage. */
const packBytes = limits.pageBytesMax;

/** Stores the files of one part: small files in packs, each other file as an object, and empty files not at all. */
export class FileWriter {
  /** The files of the open pack. */
  #packed: Array<{ readonly file: OutputFile; readonly content: Uint8Array }> = [];
  #packedBytes = 0;
  readonly #storing: Promise<void>[] = [];

  /** @param explain returns the error to throw for a large file. It is thrown by a later call, which belongs to another file. */
  constructor(
    private readonly storage: FileStorage,
    private readonly job: JobId,
    private readonly explain: (error: unknown, file: OutputFile) => unknown,
  ) {}

  /** Returns whether {@link add} would start to store an object. */
  needsStorage({ bytes }: FoundFile): boolean {
    return bytes > limits.packedFileBytesMax || this.#packedBytes + bytes > packBytes;
  }

  /**
   * Returns the entry of a file. The entry is complete after {@link finish}. The script can still append to the file, so only the bytes that
   * it had when it was opened are read.
   * @throws system errors; any error of the storage.
   */
  async add(found: FoundFile, origin: Pick<OutputFile, 'item' | 'step'>): Promise<OutputFile> {
    const { path, bytes, executable } = found;
    const file: OutputFile = { ...origin, path, bytes, sha256: '', ...(executable && { executable }) };
    if (bytes > limits.packedFileBytesMax) await this.#storeAlone(found, file);
    else await this.#addToPack(found, file);
    return file;
  }

  /** Stores the last pack, and waits until all objects are sealed. @throws system errors; any error of the storage. */
  async finish(): Promise<void> {
    if (this.#packed.length > 0) await this.#storePack();
    await Promise.all(this.#storing);
  }

  /** Waits until no object is being stored. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.#storing);
  }

  async #storeAlone(found: FoundFile, file: OutputFile): Promise<void> {
    const { bytes } = found;
    const handle = await reopenFile(found);
    await this.#start(async () => {
      try {
        Object.assign(file, await this.storage.store(readChunks(handle, 0, bytes), { job: this.job }));
      } catch (error) {
        throw this.explain(error, file);
      } finally {
        await handle.close();
      }
    });
  }

  async #addToPack(found: FoundFile, file: OutputFile): Promise<void> {
    if (this.needsStorage(found)) await this.#storePack();
    const buffer = Buffer.allocUnsafe(found.bytes);
    const content = buffer.subarray(0, readSync(found.fd, buffer));
    Object.assign(file, { bytes: content.length, sha256: sha256(content) });
    if (content.length > 0) this.#packed.push({ file, content });
    this.#packedBytes += content.length;
  }

  #storePack(): Promise<void> {
    const packed = this.#packed;
    this.#packed = [];
    this.#packedBytes = 0;
    return this.#start(async () => {
      const pack = Buffer.concat(packed.map(({ content }) => content));
      const { sha256: object } = await this.storage.store([pack], { job: this.job });
      let offset = 0;
      for (const { file } of packed) {
        file.pack = { object, offset };
        offset += file.bytes;
      }
    });
  }

  /** Starts to store an object, and waits until the next one may start. */
  async #start(store: () => Promise<void>): Promise<void> {
    this.#storing.push(store());
    // This promise is awaited later. Without this handler, an early failure would count as an unhandled rejection.
    this.#storing.at(-1)?.catch(() => undefined);
    if (this.#storing.length >= objectsAtOnce) await this.#storing.shift();
  }
}
