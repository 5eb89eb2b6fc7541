import { createHash } from 'node:crypto';
import { readFileSync, rename, renameSync, writeFileSync, writeFile as writeWithCallback } from 'node:fs';
import { mkdir, readFile, readdir, rm, stat, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { succeeds } from '@das/kernel';
import { LRUCache } from 'lru-cache';

/** Begins the key of an extent of software. No other submitter can guess its version, and `owner` separates the users even if one could. */
export const toOwnerPrefix = (owner: string): string =>
  `${createHash('sha256').update(owner).digest('hex').slice(0, 32)}-`;

/** Begins the key of an extent that leaves the cache with its scope, or when the node starts again. */
export const toScopePrefix = (scope: string): string => `${scope}.`;

/** A file occupies at least this much of a disk (bytes). */
const fileBytesMin = 4_096;

// These two need half the CPU time of their siblings in `fs/promises`.
const writeExtent = promisify(writeWithCallback);
const renameExtent = promisify(rename);

/**
 * A write to the page cache costs less than its four trips to the thread pool, so it is synchronous. A slow disk must not stop the node,
 * though. After a write of `slowMs`, the pool takes over for `pauseFactor` times as long.
 */
const directWrites = { slowMs: 5, pauseFactor: 10 };

const readBootId = (): string => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8');

/** The extents that this node has fetched for remote parts, one file each. At the limit, it deletes the least recently used ones. */
export class ExtentCache {
  /** The key of each extent, with its size (bytes). Only `shrink` evicts, because it must wait until the files are deleted. */
  readonly #keys = new LRUCache<string, string>({ maxSize: Number.MAX_SAFE_INTEGER });
  readonly #storing = new Set<Promise<void>>();
  #writes = 0;
  /** Monotonic time (ms). */
  #pooledUntil = 0;

  private constructor(
    private readonly folder: string,
    readonly bytesMax: number,
    private readonly clock: { monotonic(): number },
  ) {}

  /**
   * Opens the cache. It begins empty after a boot, because extents are not synced and a power cut can damage them.
   * @throws file system errors.
   */
  static async open(
    folder: string,
    bytesMax: number,
    clock: { monotonic(): number },
    boot = readBootId(),
  ): Promise<ExtentCache> {
    const mark = join(folder, 'boot');
    if ((await readFile(mark, 'utf8').catch(() => undefined)) !== boot)
      await rm(folder, { recursive: true, force: true });
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await writeFile(mark, boot);
    const cache = new ExtentCache(folder, bytesMax, clock);
    await cache.#adoptFiles();
    return cache;
  }

  get bytes(): number {
    return this.#keys.calculatedSize;
  }

  /** Counts as a use, because a mount reads an extent without the cache. */
  has(key: string): boolean {
    return this.#keys.get(key) !== undefined;
  }

  /** Returns the path that the file of an extent has. */
  locate(key: string): string {
    return join(this.folder, key);
  }

  /** Returns the file of an extent, or undefined if the cache lacks it. */
  async find(key: string): Promise<string | undefined> {
    if (this.#keys.get(key) === undefined) return undefined;
    const file = join(this.folder, key);
    if ((await stat(file).catch(() => undefined)) !== undefined) return file;
    this.#keys.delete(key);
    return undefined;
  }

  /** Stores an extent. On a full disk, first gives up half of the cache. @throws file system errors; nothing of the extent is left then. */
  async store(key: string, content: Uint8Array): Promise<void> {
    const storing = this.#store(key, content);
    this.#storing.add(storing);
    await storing.finally(() => this.#storing.delete(storing));
  }

  /** Deletes the least recently used extents above this size. @throws file system errors. */
  async shrink(bytesMax: number): Promise<void> {
    while (this.#keys.calculatedSize > Math.max(0, bytesMax))
      await rm(join(this.folder, this.#keys.pop()!), { force: true });
  }

  /** Deletes the extents of a scope. Never rejects. */
  async removeScope(prefix: string): Promise<void> {
    await Promise.allSettled(this.#storing);
    for (const key of [...this.#keys.keys()].filter((one) => one.startsWith(prefix))) {
      this.#keys.delete(key);
      await succeeds(unlink(this.locate(key)));
    }
  }

  async #store(key: string, content: Uint8Array): Promise<void> {
    await this.shrink(this.bytesMax - content.length);
    await this.#write(key, content).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOSPC' && error.code !== 'EDQUOT') throw error;
      await this.shrink(this.#keys.calculatedSize / 2);
      await this.#write(key, content);
    });
    this.#record(key, content.length);
  }

  async #write(key: string, content: Uint8Array): Promise<void> {
    const partial = join(this.folder, `${(this.#writes += 1)}.partial`);
    try {
      if (this.clock.monotonic() >= this.#pooledUntil) return this.#writeDirectly(partial, key, content);
      await writeExtent(partial, content, { mode: 0o600 });
      await renameExtent(partial, join(this.folder, key));
    } catch (error) {
      await rm(partial, { force: true });
      throw error;
    }
  }

  #writeDirectly(partial: string, key: string, content: Uint8Array): void {
    const began = this.clock.monotonic();
    writeFileSync(partial, content, { mode: 0o600 });
    renameSync(partial, this.locate(key));
    const ms = this.clock.monotonic() - began;
    if (ms > directWrites.slowMs) this.#pooledUntil = began + directWrites.pauseFactor * ms;
  }

  async #adoptFiles(): Promise<void> {
    const extents = [];
    for (const name of await readdir(this.folder)) {
      const file = join(this.folder, name);
      if (name.includes('.')) await rm(file);
      else if (name !== 'boot') extents.push({ name, facts: await stat(file) });
    }
    extents.sort((one, other) => one.facts.mtimeMs - other.facts.mtimeMs);
    for (const { name, facts } of extents) this.#record(name, facts.size);
  }

  #record(key: string, size: number): void {
    this.#keys.set(key, key, { size: Math.max(size, fileBytesMin) });
  }
}
