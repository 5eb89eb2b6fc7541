import { createHash } from 'node:crypto';
import { link, lstat, mkdir, open } from 'node:fs/promises';
import { join } from 'node:path';
import { type CacheOptions, FolderCache, type MakeFolder, hashFile } from '@das/bundles';
import { Fault, type StoredObject } from '@das/contracts';
import { succeeds } from '@das/kernel';
import { type ObjectClient, createObjectNotFoundFault } from '../client/object-client.js';
import { takeFreshDigest } from '../memory/fresh-copies.js';
import { releasePage } from '../memory/page-pool.js';
import { DiskSpace } from './disk-space.js';

export interface ObjectCacheOptions extends CacheOptions {
  readonly objects: ObjectClient;
  /**
   * Folder in which the results-store of this machine keeps objects. If this option is set, the cache links these files instead of copying
   * them.
   */
  readonly storage?: string | undefined;
  /** Space that must remain free on the disk (bytes). See {@link DiskSpaceOptions}. */
  readonly freeBytesMin?: number | undefined;
}

/** A local file with the content of an object. The cache keeps it until `release` is called. */
export interface ObjectLease {
  /** A read-only file. Do not change or rename it. */
  readonly path: string;
  readonly bytes: number;
  readonly release: () => void;
}

interface Facts {
  readonly bytes: number;
  /** Modification time of the file when this process checked its digest (ms). Undefined before the first check. */
  checkedMs?: number;
}

const dataName = 'data';
/** If this many consecutive fetches return bytes with a wrong digest, the stored object is considered damaged. */
const triesMax = 2;

/** Keeps objects as files on this node. Each object is fetched once for all concurrent requests, and its digest is checked. */
export class ObjectCache {
  readonly #folders: FolderCache<Facts>;
  /** Reserves space on the disk of the cache. Use it also for other writes to this disk. */
  readonly space: DiskSpace;

  constructor(private readonly options: ObjectCacheOptions) {
    this.#folders = new FolderCache<Facts>({
      ...options,
      what: 'object',
      prefix: 'o-',
      adopt: async (path) => {
        const { size } = await lstat(join(path, dataName));
        return { bytes: size, facts: { bytes: size } };
      },
      check: (path, facts) => checkFile(join(path, dataName), path.slice(-64), facts),
    });
    this.space = new DiskSpace({ ...options, makeRoom: (bytes) => this.#folders.shrink(bytes) });
  }

  /** Opens the cache, see {@link FolderCache.open}. */
  open(): Promise<void> {
    return this.#folders.open();
  }

  /**
   * Returns a file with the content of an object.
   * @throws Fault OBJECT_NOT_FOUND; OBJECT_DAMAGED; OBJECTS_FULL if the object does not fit on the disk; file system errors.
   */
  async lease(sha256: string): Promise<ObjectLease> {
    const { path, facts, release } = await this.#folders.lease(sha256, this.#createFetcher(sha256));
    return { path: join(path, dataName), bytes: facts.bytes, release };
  }

  /** Fetches an object before it is needed. @throws like {@link lease}. */
  async ensure(sha256: string): Promise<void> {
    await this.#folders.ensure(sha256, this.#createFetcher(sha256));
  }

  /** Deletes the objects without a lease. @throws file system errors. */
  deleteUnused(): Promise<void> {
    return this.#folders.shrink(Number.MAX_SAFE_INTEGER);
  }

  #createFetcher(sha256: string): MakeFolder<Facts> {
    return async (empty) => {
      for (let tries = 1; ; tries += 1) {
        const folder = join(empty, String(tries));
        await mkdir(folder);
        const [object] = await this.options.objects.find([sha256]);
        if (object === undefined) throw createObjectNotFoundFault(sha256);
        if ((await this.#fetch(object, join(folder, dataName))) === sha256) {
          const { mtimeMs } = await lstat(join(folder, dataName));
          return { path: folder, bytes: object.bytes, facts: { bytes: object.bytes, checkedMs: mtimeMs } };
        }
        if (tries < triesMax) continue;
        await this.options.objects.reportCorruption(sha256);
        throw new Fault('OBJECT_DAMAGED', `the stored object ${sha256.slice(0, 12)}… is damaged`, {
          hint: 'submit the job again; damaged files are then sent again',
        });
      }
    };
  }

  /** Writes an object to a new file and returns the digest of its bytes. */
  async #fetch(object: StoredObject, path: string): Promise<string> {
    if (await this.#linkFromStorage(object.key, path))
      return takeFreshDigest(object.key, await lstat(path), this.options.clock.now()) ?? (await hashFile(path)).sha256;
    return this.space.use(object.bytes, (onWritten) => this.#download(object, path, onWritten));
  }

  async #download(object: StoredObject, path: string, onWritten: (bytes: number) => void): Promise<string> {
    const hash = createHash('sha256');
    await using file = await open(path, 'wx', 0o444);
    for await (const page of this.options.objects.read(object)) {
      hash.update(page);
      await file.writeFile(page);
      onWritten(page.length);
      releasePage(page);
    }
    await file.chmod(0o444);
    return hash.digest('hex');
  }

  /**
   * Creates `path` as a hard link to the file in the storage folder. Returns false if that fails, for example because the folder is on
   * another disk.
   */
  async #linkFromStorage(key: string, path: string): Promise<boolean> {
    const { storage } = this.options;
    if (storage === undefined) return false;
    return succeeds(link(join(storage, key), path));
  }
}

async function checkFile(path: string, sha256: string, facts: Facts): Promise<void> {
  const { size, mode, mtimeMs } = await lstat(path);
  if (size !== facts.bytes || mode !== 0o100444) throw new Error('its size or mode has changed');
  // An earlier time is no sign of a write, because input files get the time of their original.
  if (facts.checkedMs !== undefined && mtimeMs <= facts.checkedMs) return;
  if ((await hashFile(path)).sha256 !== sha256) throw new Error('its bytes have changed');
  facts.checkedMs = mtimeMs;
}
