import { readFileSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { type BuiltPack, PackBuilder, hashFile, sha256 } from '@das/bundles';
import type { ClusterClient } from '@das/api-client';
import { type FileItem as SentFile, limits } from '@das/contracts';
import { toFileAttributes } from '@das/input';
import { yieldTurn } from '@das/platform/basics';
import pMap from 'p-map';
import { type NamedObject, sendObjects } from '../client/upload-object.js';
import { UsageError } from '../core/parse.js';
import type { FileItem, FileOption } from './find-files.js';

/** Number of large files that are read, or of packs that are sent, at the same time. */
const atOnce = 4;
/** Number of files after which other tasks may run. Otherwise, a slow disk would make the running requests time out. */
const filesPerTurn = 32;
/** Number of lines in one write to the connection. */
const linesPerChunk = 256;

/** A file with the first fields of its item. */
type Head = readonly [FileItem, Pick<SentFile, 'name' | 'executable' | 'modifiedMs'>];
/** A file that is an object of its own. `content` is set if it was already read. */
type LargeFile = readonly [...Head, content?: Buffer];

/** The files of a job in which each file is one item. They must be sent before the job is submitted. */
export class JobFiles {
  readonly #items = new Map<FileItem, SentFile>();

  constructor(
    private files: readonly FileItem[],
    private readonly option: FileOption,
  ) {}

  /**
   * Uploads the files, the small ones in packs, unless the cluster already stores them. Returns the number and the total size of the
   * uploaded files. `itemsMax`: the number of items that the job uses.
   * @throws ProblemError, NoClusterError; UsageError if a file cannot be read or has changed.
   */
  async send(client: ClusterClient, signal: AbortSignal, itemsMax?: number): Promise<{ files: number; bytes: number }> {
    this.files = this.files.slice(0, itemsMax);
    const large: LargeFile[] = [];
    const packed = { files: 0, bytes: 0 };
    const sendPack = async ({ content, sha256, files }: BuiltPack<Head>): Promise<void> => {
      for (const [[file, head], place] of files) this.#items.set(file, { ...head, ...place });
      const pack = { name: 'a pack of small files', content, sha256, bytes: content.length };
      const sent = await sendObjects(client, [pack], this.option, signal);
      packed.files += sent.files * files.length;
      packed.bytes += sent.bytes;
    };
    await pMap(this.#readPacks(large), sendPack, { concurrency: atOnce, signal });
    const objects = await pMap(large, (file) => this.#hashLarge(file, signal), { concurrency: atOnce, signal });
    const { files, bytes } = await sendObjects(client, objects, this.option, signal);
    return { files: packed.files + files, bytes: packed.bytes + bytes };
  }

  /** Yields one line for each file. Call {@link send} first. */
  async *readLines(): AsyncGenerator<Uint8Array, void> {
    for (let at = 0; at < this.files.length; at += linesPerChunk) {
      const lines = this.files
        .slice(at, at + linesPerChunk)
        .map((file) => `${JSON.stringify(this.#items.get(file))}\n`);
      yield Buffer.from(lines.join(''));
    }
  }

  /** Yields the small files as packs, and adds the other files to `large`. */
  async *#readPacks(large: LargeFile[]): AsyncGenerator<BuiltPack<Head>, void> {
    const packs = new PackBuilder<Head>();
    for (const [at, file] of this.files.entries()) {
      if (at % filesPerTurn === 0) await yieldTurn();
      const [head, content] = await this.#read(file, () => this.#readIfSmall(file));
      // The size of a pipe, or of a file in /proc, is known only after it was read.
      if (content === undefined || content.length > limits.packedFileBytesMax) large.push([file, head, content]);
      else if (packs.add([file, head], content)) yield* packs.take();
    }
    yield* packs.take();
  }

  /** The calls for regular files are synchronous, because a call through the thread pool costs more than reading a small file. */
  async #readIfSmall({ path, name }: FileItem): Promise<[Head[1], Buffer | undefined]> {
    const stats = statSync(path);
    if (stats.size > limits.objectBytesMax)
      throw new UsageError(`${name} is larger than 64 GiB`, {
        field: this.option,
        expected: 'files of at most 64 GiB',
      });
    const head = { name, ...toFileAttributes(stats.mode, stats.mtime) };
    if (stats.size > limits.packedFileBytesMax) return [head, undefined];
    return [head, stats.isFile() ? readFileSync(path) : await readFile(path)];
  }

  async #hashLarge([file, head, content]: LargeFile, signal: AbortSignal): Promise<NamedObject> {
    const object =
      content === undefined
        ? { path: file.path, ...(await this.#read(file, () => hashFile(file.path, signal))) }
        : { content, sha256: sha256(content), bytes: content.length };
    this.#items.set(file, { ...head, bytes: object.bytes, object: object.sha256 });
    return { name: file.name, ...object };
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
