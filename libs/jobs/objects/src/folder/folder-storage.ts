import { type Stats, constants } from 'node:fs';
import { type FileHandle, chmod, open, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { Fault, type ObjectDigest, limits, storageKeySchema } from '@das/contracts';
import { flushFolder, flushTree } from '@das/atomic-fs';
import { deleteOldest, formatBytes, getErrorMessage, succeeds } from '@das/kernel';
import { noteSealed } from '../memory/fresh-copies.js';
import { releasePage, takePage } from '../memory/page-pool.js';
import type { ObjectStorage } from '../ports/object-storage.js';
import { digestFile } from './digest-file.js';

/** Number of remembered digests. Each is needed only until its upload is sealed. */
const digestsMax = 4_096;

/**
 * Stores each object as one file in a folder. The folder can also be on a shared file system. Never creates the folder. If the folder is
 * missing, its file system is probably not mounted.
 */
export class FolderObjectStorage implements ObjectStorage {
  readonly #digests = new Map<string, Promise<ObjectDigest>>();

  /** `freeMin`: the space that must remain free on the disk (bytes). */
  constructor(
    private readonly folder: string,
    private readonly freeMin: number = limits.freeDiskBytesMin,
  ) {}

  put(key: string, page: number, bytes: Uint8Array): Promise<void> {
    return this.#run(() => this.#write(key, page, bytes, constants.O_CREAT));
  }

  /**
   * Like {@link put}, for a process next to the store. It creates no file, so it continues only an upload that the store has begun in this
   * folder. Returns false after any failure.
   */
  tryPut(key: string, page: number, bytes: Uint8Array): Promise<boolean> {
    return succeeds(this.#write(key, page, bytes, 0));
  }

  get(key: string, page: number): Promise<Uint8Array | undefined> {
    return this.#run(async () => {
      const file = await this.#ignoreMissing(open(this.#getPath(key), 'r'));
      return file && readAt(file, page * limits.pageBytesMax).finally(() => file.close());
    });
  }

  delete(key: string): Promise<void> {
    return this.#run(() => this.#ignoreMissing(rm(this.#getPath(key))));
  }

  /** Flushes the file and its folder to the disk. The file becomes read-only, because other processes may have links to it. */
  seal(key: string): Promise<void> {
    return this.#run(async () => {
      const facts = await this.#ignoreMissing(sealFile(this.#getPath(key)));
      if (facts === undefined) return;
      noteSealed(key, facts);
      await flushFolder(this.folder);
    });
  }

  hash(key: string): Promise<ObjectDigest | undefined> {
    return this.#run(() => this.#ignoreMissing(this.#hashOnce(this.#getPath(key))));
  }

  /** A write that has begun before the file became read-only changes its time, so the file is then hashed again. */
  async #hashOnce(path: string): Promise<ObjectDigest> {
    const { size, mtimeMs } = await makeReadOnly(path);
    const state = `${size} ${mtimeMs} ${path}`;
    // The seal needs the flush, and the disk can work while the processor hashes.
    const hashing =
      this.#digests.get(state) ?? Promise.all([digestFile(path, size), flushTree(path)]).then(([digest]) => digest);
    deleteOldest(this.#digests.set(state, hashing), digestsMax);
    hashing.catch(() => this.#digests.delete(state));
    return hashing;
  }

  async #write(key: string, page: number, bytes: Uint8Array, flags: number): Promise<void> {
    await this.#checkSpace(bytes.length);
    await using file = await open(this.#getPath(key), constants.O_WRONLY | constants.O_NOFOLLOW | flags, 0o644);
    // The kernel lets root write to a read-only file.
    if (((await file.stat()).mode & constants.S_IWUSR) === 0)
      throw new Fault('STORE_UNAVAILABLE', 'the upload of an object has ended; send it again');
    await writeAt(file, bytes, page * limits.pageBytesMax);
  }

  /** Converts errors of the file system to faults. Most of these errors are temporary, for example if a file server is unavailable. */
  async #run<T>(act: () => Promise<T>): Promise<T> {
    try {
      return await act();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
      if (isCode(error, 'ENOSPC')) throw await this.#createFullFault();
      throw new Fault('OBJECTS_UNAVAILABLE', `the folder for objects cannot be used: ${getErrorMessage(error)}`, {
        hint: 'check that the folder in DAS_OBJECTS exists, is mounted, and is writable for the node',
        cause: error,
      });
    }
  }

  /** Returns undefined if the file of an object is missing. @throws file system errors, for example if the whole folder is missing. */
  async #ignoreMissing<T>(operation: Promise<T>): Promise<T | undefined> {
    try {
      return await operation;
    } catch (error) {
      if (!isCode(error, 'ENOENT')) throw error;
      await stat(this.folder);
      return undefined;
    }
  }

  /** A key can come from a restored database, so it must not lead out of the folder. */
  #getPath(key: string): string {
    return join(this.folder, storageKeySchema.parse(key));
  }

  async #checkSpace(bytes: number): Promise<void> {
    const { bavail, bsize } = await statfs(this.folder);
    if (bavail * bsize - bytes < this.freeMin) throw await this.#createFullFault();
  }

  async #createFullFault(): Promise<Fault> {
    const { blocks, bavail, bsize } = await statfs(this.folder);
    const free = formatBytes(bavail * bsize);
    const all = formatBytes(blocks * bsize);
    return new Fault('OBJECTS_FULL', `the disk of ${this.folder} is full: ${free} of ${all} are free`, {
      hint: `free some space; DAS leaves ${formatBytes(this.freeMin)} free. Or choose another storage with DAS_OBJECTS`,
    });
  }
}

async function writeAt(file: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let written = 0; written < bytes.length;)
    written += (await file.write(bytes, written, bytes.length - written, position + written)).bytesWritten;
}

/** Reads up to one page from `position`. Returns undefined if the file ends before this position. */
async function readAt(file: FileHandle, position: number): Promise<Uint8Array | undefined> {
  const buffer = takePage();
  let read = 0;
  for (let more = 1; more > 0 && read < buffer.length; read += more)
    more = (await file.read(buffer, read, buffer.length - read, position + read)).bytesRead;
  if (read >= buffer.length / 2) return buffer.subarray(0, read);
  // Copy a short page. Otherwise the receiver would keep the whole large buffer in memory.
  const copy = read === 0 ? undefined : Buffer.from(buffer.subarray(0, read));
  releasePage(buffer);
  return copy;
}

async function makeReadOnly(path: string): Promise<Stats> {
  await chmod(path, 0o444);
  return stat(path);
}

async function sealFile(path: string): Promise<Stats> {
  const facts = await makeReadOnly(path);
  await flushTree(path);
  return facts;
}

const isCode = (error: unknown, code: string): boolean => (error as NodeJS.ErrnoException).code === code;
