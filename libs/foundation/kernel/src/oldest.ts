interface Entries<Key> {
  readonly size: number;
  keys(): Iterable<Key>;
  delete(key: Key): boolean;
}

/** Deletes the oldest entries of a map or set until at most `max` entries remain. The oldest entry is the one that was added first. */
export function deleteOldest<Key>(entries: Entries<Key>, max: number): void {
  for (const key of entries.keys()) {
    if (entries.size <= max) return;
    entries.delete(key);
  }
}
