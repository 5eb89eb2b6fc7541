/** A folder in the cache of a node. */
export interface CachedFolder {
  readonly digest: string;
  readonly bytes: number;
  /**
   * The cache numbers all uses of its folders. This is the number of the last use, so the least recently used folder has the lowest number.
   */
  readonly used: number;
  /** The folder has a lease, or a request waits for it. */
  readonly inUse: boolean;
}

/**
 * Chooses the folders to delete so that the remaining folders fit into `bytesMax`. Starts with the least recently used folder, and skips
 * folders in use.
 */
export function chooseEvictions(folders: readonly CachedFolder[], bytesMax: number): string[] {
  let bytes = folders.reduce((sum, entry) => sum + entry.bytes, 0);
  const evicted: string[] = [];
  for (const entry of [...folders].sort((a, b) => a.used - b.used)) {
    if (bytes <= bytesMax) break;
    if (entry.inUse) continue;
    evicted.push(entry.digest);
    bytes -= entry.bytes;
  }
  return evicted;
}
