import { basename, dirname, join } from 'node:path';
import type { PathFacts } from '@das/contracts/file-protocol';
import type { KnownFile } from '../core/batches.js';
import type { Listing } from '@das/mount';

interface KnownFolder {
  readonly names: Map<string, PathFacts>;
  listing?: Listing;
}

/** Beyond this size (bytes), all answers are forgotten. The mounts keep those that they have shown. */
const bytesMax = 64 * 1024 * 1024;

/** Estimates the memory of an answer (bytes). */
export const measureFacts = (path: string, { entry }: PathFacts): number =>
  400 + 2 * (path.length + (entry?.target?.length ?? 0));

/** Answers of the file service, by folder. */
export class KnownPaths {
  readonly #folders = new Map<string, KnownFolder>();
  #bytes = 0;

  findFacts(path: string): PathFacts | undefined {
    return this.#folders.get(dirname(path))?.names.get(basename(path));
  }

  findListing(path: string): Listing | undefined {
    return this.#folders.get(path)?.listing;
  }

  /** Keeps the first answer about a path, because a mount may have shown it to a program. */
  addFacts(path: string, facts: PathFacts): PathFacts {
    if ((this.#bytes += measureFacts(path, facts)) > bytesMax) {
      this.#folders.clear();
      this.#bytes = 0;
    }
    const { names } = this.#open(dirname(path));
    return names.getOrInsert(basename(path), facts);
  }

  addListing(path: string, listing: Listing): void {
    this.#open(path).listing = listing;
  }

  /** Yields the known entries of a folder. */
  *listFiles(folder: string): Generator<KnownFile> {
    for (const [name, { entry }] of this.#folders.get(folder)?.names ?? [])
      if (entry !== undefined) yield { path: join(folder, name), entry };
  }

  #open(path: string): KnownFolder {
    return this.#folders.getOrInsertComputed(path, () => ({ names: new Map() }));
  }
}
