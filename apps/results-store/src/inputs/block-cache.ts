import { LRUCache } from 'lru-cache';

/**
 * Maximum size of the cache in bytes. This is enough for the uncompressed blocks of a few jobs whose items are being read at the same time.
 */
const cacheBytesMax = 16 * 1024 * 1024;

/** Maximum number of entries. The blocks of an open job can be much smaller than the memory that an entry needs. */
const entriesMax = 2_000;

type Blocks = ReadonlyMap<number, Uint8Array>;

/** A cache with a limit in bytes. It evicts the least recently used entries. */
export class BlockCache {
  readonly #entries = new LRUCache<string, Uint8Array>({
    max: entriesMax,
    maxSize: cacheBytesMax,
    sizeCalculation: (bytes) => Math.max(1, bytes.length),
  });
  readonly #loads = new Map<string, Promise<Blocks>>();

  get(name: string): Uint8Array | undefined {
    return this.#entries.get(name);
  }

  /** Stores and returns the bytes. Entries larger than the cache are not stored. */
  put(name: string, bytes: Uint8Array): Uint8Array {
    this.#entries.set(name, bytes);
    return bytes;
  }

  /** Calls `load`, unless a load with this name is in progress. When a job starts, thousands of parts miss the same block at once. */
  share(name: string, load: () => Promise<Blocks>): Promise<Blocks> {
    const loading = this.#loads.get(name) ?? load().finally(() => this.#loads.delete(name));
    this.#loads.set(name, loading);
    return loading;
  }
}
