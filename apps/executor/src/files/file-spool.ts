import { createHash } from 'node:crypto';
import { mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Assignment, Fault } from '@das/contracts';
import { flushTree } from '@das/atomic-fs';
import { type AttemptKey, type FilledRow, toAttemptKey, toSpoolName } from '@das/executor-core';
import { getErrorMessage, formatBytes, ignoreMissing } from '@das/kernel';
import { type DirectPages, ObjectClient } from '@das/objects';
import { type Logger, withSpan } from '@das/platform';
import { StoppedError, type StoreClient, isTransient } from '@das/store-client';
import { type FileSource, collectFiles } from './collect-files.js';
import type { FileStorage } from './file-writer.js';

export interface FileSpoolContext {
  /** The folder of the output spool. */
  readonly folder: string;
  /** Maximum total size of the files (bytes). */
  readonly bytesMax: number;
  readonly store: StoreClient;
  readonly direct?: DirectPages;
  readonly createId: () => string;
  readonly log: Logger;
}

/** Describes where the output files of a part are. `job` and `kind` are omitted, because the part's assignment contains them. */
export type PartFolder = Omit<FileSource, 'job' | 'kind'>;

const suffix = '.files';

/** Thrown if the files of a part cannot be written to the spool. */
class FilesNotSpooledError extends Error {}

/**
 * Keeps output files on disk while the object storage is unavailable. The files of an attempt are in a folder next to its output in the
 * spool, and are named by their digests.
 */
export class FileSpool {
  /** The attempts whose files are on disk, and the total size of these files (bytes). */
  readonly #sizes = new Map<AttemptKey, number>();

  constructor(private readonly context: FileSpoolContext) {}

  /** Total size of the files (bytes). */
  get bytes(): number {
    return [...this.#sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
  }

  /** Returns whether files of the attempt are on disk. */
  has(key: AttemptKey): boolean {
    return this.#sizes.has(key);
  }

  /**
   * Finds the files that are on disk from before a restart. Deletes the files of attempts that are not in `kept`, because the other output
   * of these attempts was not saved.
   */
  async open(kept: Iterable<AttemptKey>): Promise<void> {
    const folders = new Set((await readdir(this.context.folder)).filter((name) => name.endsWith(`.out${suffix}`)));
    for (const key of kept) {
      if (!folders.delete(toSpoolName(key) + suffix)) continue;
      const folder = this.#getFolder(key);
      const sizes = (await readdir(folder)).map(async (name) => (await stat(join(folder, name))).size);
      this.#sizes.set(
        key,
        (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0),
      );
    }
    for (const name of folders) await rm(join(this.context.folder, name), { recursive: true, force: true });
  }

  /**
   * Stores the files that a part has written, and returns the rows that list them. If the object storage is unavailable, copies the files
   * to the disk. The caller must then call {@link send} before the commit. If the files do not fit on the disk, waits until the object
   * storage is available.
   * @throws OutputFilesError; StoppedError if `signal` is aborted; Fault for a permanent error of the object storage.
   */
  collect(part: Assignment, folder: PartFolder, signal: AbortSignal): Promise<FilledRow[]> {
    const source = { ...folder, job: part.job, kind: part.kind };
    return withSpan('files-store', {}, () => this.#collect(source, toAttemptKey(part), signal));
  }

  async #collect(source: FileSource, key: AttemptKey, signal: AbortSignal): Promise<FilledRow[]> {
    try {
      return await collectFiles(source, this.#connect());
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
    try {
      return await this.#copyAll(source, key, signal);
    } catch (error) {
      await this.remove(key);
      if (signal.aborted) throw new StoppedError();
      if (!(error instanceof FilesNotSpooledError)) throw error;
      this.context.log.warn(
        { job: source.job, attempt: key },
        `the storage for output files is unavailable, and a part waits for it with its worker: ${error.message}`,
      );
    }
    return collectFiles(source, this.#connect(signal));
  }

  /**
   * Stores the files of an attempt as objects if they are on disk. Can be called again after an error. With `signal`, retries until the
   * object storage is available, and calls `onFailed` after each failed request.
   * @throws StoppedError if `signal` is aborted; Fault of the object storage; Fault OBJECT_MISMATCH if a file on disk is damaged.
   */
  async send(part: Assignment, signal?: AbortSignal, onFailed?: () => void): Promise<void> {
    const { job } = part;
    const key = toAttemptKey(part);
    if (!this.#sizes.has(key)) return;
    const folder = this.#getFolder(key);
    const objects = this.#connect(signal, onFailed);
    const names = await readdir(folder).catch(ignoreMissing);
    for (const sha256 of names ?? []) {
      const path = join(folder, sha256);
      // The file is missing if the attempt has been stopped, or if another call has stored the file.
      await objects.storeFile(path, { job, sha256 }).catch(ignoreMissing);
      await rm(path, { force: true });
    }
    await this.remove(key);
  }

  /** Deletes the files of an attempt. */
  async remove(key: AttemptKey): Promise<void> {
    if (this.#sizes.delete(key)) await rm(this.#getFolder(key), { recursive: true, force: true });
  }

  async #copyAll(source: FileSource, key: AttemptKey, signal: AbortSignal): Promise<FilledRow[]> {
    this.#sizes.set(key, 0);
    const folder = this.#getFolder(key);
    const makeFolder = () => mkdir(folder, { recursive: true, mode: 0o700 });
    await makeFolder().catch(failToSpool);
    const storage: FileStorage = { store: (bytes) => this.#copy(bytes, key, signal) };
    const rows = await collectFiles(source, storage);
    await flushTree(folder).catch(failToSpool);
    if (signal.aborted) throw new StoppedError();
    return rows;
  }

  /** Copies a file or a pack to the disk, and returns its digest and size. */
  async #copy(
    bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    key: AttemptKey,
    signal: AbortSignal,
  ): Promise<{ readonly sha256: string; readonly bytes: number }> {
    const temporary = join(this.#getFolder(key), `${this.context.createId()}.new`);
    const hash = createHash('sha256');
    let size = 0;
    const handle = await open(temporary, 'wx', 0o600).catch(failToSpool);
    try {
      for await (const piece of bytes) {
        if (signal.aborted) throw new StoppedError();
        this.#reserve(key, piece.length);
        await handle.appendFile(piece).catch(failToSpool);
        hash.update(piece);
        size += piece.length;
      }
    } finally {
      await handle.close();
    }
    const sha256 = hash.digest('hex');
    await rename(temporary, join(this.#getFolder(key), sha256)).catch(failToSpool);
    return { sha256, bytes: size };
  }

  #reserve(key: AttemptKey, bytes: number): void {
    const { bytesMax } = this.context;
    if (this.bytes + bytes > bytesMax)
      throw new FilesNotSpooledError(`its files do not fit into the spool of ${formatBytes(bytesMax)}`);
    this.#sizes.set(key, (this.#sizes.get(key) ?? 0) + bytes);
  }

  /**
   * Connects to the object storage. With `signal`, requests are retried until the storage is available. Without `signal`, each request is
   * sent only once, so that the caller can react to the error.
   */
  #connect(signal?: AbortSignal, onFailed?: () => void): ObjectClient {
    const { store, direct, createId } = this.context;
    return new ObjectClient(
      async (operation, body, raw) => {
        if (signal !== undefined) return store.askUntilReply(operation, body, signal, raw, onFailed);
        const reply = await store.tryAsk(operation, body, raw);
        if (reply === undefined) throw new Fault('OBJECTS_UNAVAILABLE', 'the object storage is unavailable');
        return reply;
      },
      createId,
      direct,
    );
  }

  #getFolder(key: AttemptKey): string {
    return join(this.context.folder, toSpoolName(key) + suffix);
  }
}

/** Throws the error as FilesNotSpooledError. So the caller can distinguish errors of the spool from errors of the script's own files. */
function failToSpool(error: unknown): never {
  throw new FilesNotSpooledError(`its files cannot be written to the spool: ${getErrorMessage(error)}`, {
    cause: error,
  });
}
