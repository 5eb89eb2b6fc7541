/**
 * Maximum size of the cache in bytes. This is enough for the uncompressed blocks of a few jobs whose items are being read at the same time.
 */
const cacheBytesMax = 16 * 1024 * 1024;

/** Maximum number of entries. The blocks of an open job can be much smaller than the memory that an entry needs. */
const entriesMax = 2_000;

type Blocks = ReadonlyMap<number, Uint8Array>;

/** A cache with a limit in bytes. It evicts the least recently used entries. */
export class BlockCache {
  readonly #entries = new Map<string, Uint8Array>();
  readonly #loads = new Map<string, Promise<Blocks>>();
  #bytes = 0;

  constructor(private readonly bytesMax = cacheBytesMax) {}

  get(name: string): Uint8Array | undefined {
    const bytes = this.#entries.get(name);
    if (!bytes) return undefined;
    this.#entries.delete(name);
    this.#entries.set(name, bytes);
    return bytes;
  }

  /** Stores and returns the bytes. Entries larger than the cache are not stored. */
  put(name: string, bytes: Uint8Array): Uint8Array {
    this.#drop(name);
    if (bytes.length > this.bytesMax) return bytes;
    this.#entries.set(name, bytes);
    this.#bytes += bytes.length;
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= this.bytesMax && this.#entries.size <= entriesMax) break;
      this.#drop(oldest);
    }
    return bytes;
  }

  /** Calls `load`, unless a load with this name is in progress. When a job starts, thousands of parts miss the same block at once. */
  share(name: string, load: () => Promise<Blocks>): Promise<Blocks> {
    const loading = this.#loads.get(name) ?? load().finally(() => this.#loads.delete(name));
    this.#loads.set(name, loading);
    return loading;
  }

  #drop(name: string): void {
    this.#bytes -= this.#entries.get(name)?.length ?? 0;
    this.#entries.delete(name);
  }
}
