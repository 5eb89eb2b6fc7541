import { readFile, stat } from 'node:fs/promises';
import { hashFile } from '@das/bundles';
import type { ClusterClient } from '@das/client';
import { limits } from '@das/contracts';
import { toFileAttributes, toFileContent } from '@das/input';
import pMap from 'p-map';
import { sendObjects } from '../client/send-objects.js';
import type { ObjectFile } from '../client/upload-object.js';
import { UsageError } from '../core/parse.js';
import type { FileItem, FileOption } from './find-files.js';

/** Number of files that are read at the same time. */
const atOnce = 4;

/** The files of a job in which each file is one item. Large files must be sent before the job is submitted. */
export class JobFiles {
  readonly #objects = new Map<FileItem, ObjectFile>();

  constructor(
    private readonly files: readonly FileItem[],
    private readonly option: FileOption,
  ) {}

  /**
   * Uploads the large files, unless the cluster already stores them. The content of small files is part of {@link readLines}. Returns the
   * number and the total size of the uploaded files.
   * @throws ProblemError, NoClusterError; UsageError if a file cannot be read or has changed.
   */
  async send(client: ClusterClient, signal: AbortSignal): Promise<{ readonly files: number; readonly bytes: number }> {
    const large: Array<ObjectFile & { readonly name: string }> = [];
    const hash = async (file: FileItem): Promise<void> => {
      signal.throwIfAborted();
      const object = await this.#read(file, () => this.#hashLarge(file, signal));
      if (object === undefined) return;
      this.#objects.set(file, object);
      large.push({ ...object, name: file.name });
    };
    await pMap(this.files, hash, { concurrency: atOnce });
    return sendObjects(client, large, this.option, signal);
  }

  /** Yields one line for each file. The line refers to an object, or contains the content of a small file as text or base64. */
  async *readLines(): AsyncGenerator<Uint8Array, void> {
    for (const file of this.files) yield Buffer.from(`${await this.describe(file)}\n`);
  }

  /** Returns the JSON text of one of the files. */
  async describe(file: FileItem): Promise<string> {
    const object = this.#objects.get(file);
    const content =
      object === undefined
        ? toFileContent(await this.#read(file, () => readFile(file.path)))
        : { bytes: object.bytes, object: object.sha256 };
    const { mode, mtime } = await this.#read(file, () => stat(file.path));
    return JSON.stringify({ name: file.name, ...toFileAttributes(mode, mtime), ...content });
  }

  /** Returns the digest and the size of a large file. Returns undefined for a small file, whose content is part of {@link readLines}. */
  async #hashLarge({ path, name }: FileItem, signal: AbortSignal): Promise<ObjectFile | undefined> {
    const { size } = await stat(path);
    // The files of a row must be in one folder, and a node keeps only objects there.
    if (size <= limits.inlineFileBytes && this.option !== '--file-columns') return undefined;
    if (size > limits.objectBytesMax)
      throw new UsageError(`${name} is larger than 64 GiB`, {
        field: this.option,
        expected: 'files of at most 64 GiB',
      });
    return { path, ...(await hashFile(path, signal)) };
  }

  async #read<T>({ path }: FileItem, read: () => Promise<T>): Promise<T> {
    try {
      return await read();
    } catch (error) {
      const { code, syscall } = error as NodeJS.ErrnoException;
      if (code === undefined || syscall === undefined) throw error;
      throw new UsageError(`${path.toString()} cannot be read (${code})`, {
        field: this.option,
        expected: 'readable files',
      });
    }
  }
}
