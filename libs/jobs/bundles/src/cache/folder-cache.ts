import { renameSync } from 'node:fs';
import { chmod, lstat, mkdir, readdir, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import process from 'node:process';
import { type Clock, getErrorMessage, ignoreMissing } from '@das/kernel';
import { chooseEvictions } from '../core/eviction.js';

/** The options of a {@link FolderCache} that are the same for all kinds of folders. */
export interface CacheOptions {
  /** Folder of the cache. Two nodes must not use the same folder. */
  readonly folder: string;
  /**
   * Size limit (bytes). If the cache exceeds it, the least recently used folders are deleted. Folders in use are kept, even if they alone
   * exceed the limit.
   */
  readonly bytesMax: number;
  readonly clock: Clock;
  readonly createId: () => string;
  /** Called if a damaged folder was replaced or deleted, or if files cannot be deleted. */
  readonly onFault: (message: string) => void;
}

export interface FolderCacheOptions<Facts> extends CacheOptions {
  /** Name for the contents of a folder in messages, for example `code bundle`. */
  readonly what: string;
  /** Prefix of the names of the cached folders. The cache ignores other names. */
  readonly prefix: string;
  /** Checks a cached folder that remains from a previous run of the node. If this function throws, the folder is deleted. */
  readonly adopt: (path: string, digest: string) => Promise<Content<Facts>>;
  /**
   * Called before each lease. If this function throws, the folder is created again. By default, the cache only checks whether the folder
   * exists.
   */
  readonly check?: (path: string, facts: Facts) => Promise<void>;
}

/** The size of a folder (bytes), and data about it (`facts`) that the cache returns with each lease. */
export interface Content<Facts> {
  readonly bytes: number;
  readonly facts: Facts;
}

/**
 * Creates a folder for the cache. `empty`: the path of an empty folder, in which the function can also create temporary files. Returns the
 * path of the new folder, which must be inside `empty`. Everything else in `empty` is deleted afterwards.
 */
export type MakeFolder<Facts> = (empty: string) => Promise<Content<Facts> & { readonly path: string }>;

/** Gives access to a folder. The cache never deletes the folder before `release` is called. */
export interface FolderLease<Facts> {
  readonly path: string;
  readonly facts: Facts;
  /** Ends the access. A second call has no effect. */
  readonly release: () => void;
}

interface Entry<Facts> extends Content<Facts> {
  readonly digest: string;
  used: number;
}

const temporaryPrefix = 't-';

/**
 * A cache of folders by digest. Concurrent requests for the same folder create it only once. A folder gets its final name only when it is
 * complete, so that a crash leaves no incomplete folder under that name. The cache flushes nothing. To survive a power cut, either `make`
 * flushes the folder, or `check` verifies its content.
 */
export class FolderCache<Facts> {
  readonly #entries = new Map<string, Entry<Facts>>();
  readonly #pending = new Map<string, Promise<Entry<Facts>>>();
  /**
   * The current leases. A lease refers to its folder by digest, because the entry in `#entries` does not exist while the folder is being
   * created, and is replaced if the folder is damaged.
   */
  readonly #leases = new Set<{ readonly digest: string }>();
  #used = 0;

  constructor(private readonly options: FolderCacheOptions<Facts>) {}

  /**
   * Prepares the cache. Keeps the intact folders of the previous run, and deletes damaged and incomplete ones.
   * @throws file system errors if the folder of the cache cannot be created.
   */
  async open(): Promise<void> {
    const { folder, prefix } = this.options;
    // The workers of root run as other users. They cannot list the folder, so a script cannot find the bundles of other jobs.
    const mode = process.getuid?.() === 0 ? 0o711 : 0o700;
    await mkdir(folder, { recursive: true, mode });
    await chmod(folder, mode);
    const found: Array<{ readonly name: string; readonly at: number }> = [];
    for (const name of await readdir(folder)) {
      const path = join(folder, name);
      if (name.startsWith(temporaryPrefix)) await this.#remove(path);
      else if (name.startsWith(prefix)) found.push({ name, at: (await stat(path)).mtimeMs });
    }
    for (const { name } of found.sort((a, b) => a.at - b.at)) await this.#adopt(name.slice(prefix.length));
    await this.#evict();
  }

  /** Creates a folder before it is needed, unless it exists. Returns its facts. @throws like {@link lease}. */
  async ensure(digest: string, make: MakeFolder<Facts>): Promise<Facts> {
    const known = this.#entries.get(digest);
    if (known !== undefined) return known.facts;
    const release = this.#addLease(digest);
    return (await this.#findShared(digest, make).finally(release)).facts;
  }

  /**
   * Returns a lease of a folder. If the folder is not in the cache, `make` creates it.
   * @throws errors of `make` and of the file system.
   */
  async lease(digest: string, make: MakeFolder<Facts>): Promise<FolderLease<Facts>> {
    const release = this.#addLease(digest);
    try {
      const entry = await this.#findShared(digest, make);
      entry.used = this.#used += 1;
      const path = this.#getPath(digest);
      const at = this.options.clock.now() / 1_000;
      // The time of the last use is stored as the modification time of the folder, so that the cache knows it after a restart. An error is
      // ignored, because this time determines only the order of deletion.
      await utimes(path, at, at).catch(() => undefined);
      return { path, facts: entry.facts, release };
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Deletes about `bytes` bytes, beginning with the least recently used folders. Does not delete folders in use. */
  shrink(bytes: number): Promise<void> {
    const total = [...this.#entries.values()].reduce((sum, entry) => sum + entry.bytes, 0);
    return this.#evict(total - bytes);
  }

  #addLease(digest: string): () => void {
    const lease = { digest };
    this.#leases.add(lease);
    return () => void this.#leases.delete(lease);
  }

  #getPath(digest: string): string {
    return join(this.options.folder, `${this.options.prefix}${digest}`);
  }

  /** Finds or creates a folder. Concurrent requests for the same folder get the same result. */
  #findShared(digest: string, make: MakeFolder<Facts>): Promise<Entry<Facts>> {
    return this.#pending.getOrInsertComputed(digest, () =>
      this.#find(digest, make).finally(() => this.#pending.delete(digest)),
    );
  }

  async #find(digest: string, make: MakeFolder<Facts>): Promise<Entry<Facts>> {
    const old = this.#entries.get(digest);
    if (old !== undefined && (await this.#isIntact(old))) return old;
    // A single folder can exceed the limit. If it is no longer in use, the new folder may need its space.
    await this.#evict();
    const made = await this.#make(digest, make);
    this.#entries.set(digest, made);
    await this.#evict();
    return made;
  }

  async #isIntact({ digest, facts }: Entry<Facts>): Promise<boolean> {
    try {
      await (this.options.check ?? isFolder)(this.#getPath(digest), facts);
      return true;
    } catch (error) {
      this.#reportDamaged(digest, 'created again', error);
      return false;
    }
  }

  /**
   * Creates the folder under a temporary name and then renames it, so that a crash leaves no incomplete folder under the final name. An
   * existing folder with that name is replaced. Callers that still use the old folder find the new files under the same path.
   */
  async #make(digest: string, make: MakeFolder<Facts>): Promise<Entry<Facts>> {
    const temporary = this.#createTemporaryPath();
    let aside: string | undefined;
    try {
      await mkdir(temporary, { mode: 0o700 });
      const { path, bytes, facts } = await make(temporary);
      aside = this.#setAside(digest);
      renameSync(path, this.#getPath(digest));
      return { digest, bytes, facts, used: (this.#used += 1) };
    } finally {
      if (aside !== undefined) await this.#remove(aside);
      await this.#remove(temporary);
    }
  }

  async #adopt(digest: string): Promise<void> {
    const path = this.#getPath(digest);
    try {
      const content = await this.options.adopt(path, digest);
      this.#entries.set(digest, { ...content, digest, used: (this.#used += 1) });
    } catch (error) {
      this.#reportDamaged(digest, 'deleted', error);
      await this.#remove(path);
    }
  }

  async #evict(bytesMax = this.options.bytesMax): Promise<void> {
    const inUse = new Set([...this.#leases].map(({ digest }) => digest));
    const folders = [...this.#entries.values()].map((entry) => ({ ...entry, inUse: inUse.has(entry.digest) }));
    const aside = chooseEvictions(folders, bytesMax).map((digest) => {
      this.#entries.delete(digest);
      return this.#setAside(digest);
    });
    await Promise.all(aside.map(async (path) => path && this.#remove(path)));
  }

  /**
   * Renames a folder to a temporary name, so that its previous name is free immediately. The caller then deletes the renamed folder. If the
   * process crashes before this deletion, the renamed folder is deleted at the next start. Returns the new path, or undefined if the folder
   * does not exist.
   */
  #setAside(digest: string): string | undefined {
    const aside = this.#createTemporaryPath();
    try {
      renameSync(this.#getPath(digest), aside);
      return aside;
    } catch (error) {
      return ignoreMissing(error);
    }
  }

  #createTemporaryPath(): string {
    return join(this.options.folder, `${temporaryPrefix}${this.options.createId()}`);
  }

  async #remove(path: string): Promise<void> {
    await rm(path, { recursive: true, force: true }).catch((error: unknown) =>
      this.options.onFault(`${path} could not be deleted: ${getErrorMessage(error)}`),
    );
  }

  #reportDamaged(digest: string, action: string, error: unknown): void {
    const { what, onFault } = this.options;
    onFault(`${what} ${digest.slice(0, 12)}: damaged on disk and ${action}: ${getErrorMessage(error)}`);
  }
}

async function isFolder(path: string): Promise<void> {
  if (!(await lstat(path)).isDirectory()) throw new Error('it is not a folder');
}
