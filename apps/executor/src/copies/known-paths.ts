import { basename, dirname, join } from 'node:path';
import type { PathFacts, Zone } from '@das/contracts';
import type { KnownFile, Listing } from '@das/workspace';

interface KnownFolder {
  readonly names: Map<string, PathFacts>;
  listing?: Listing;
}

/** Beyond this size (bytes), all answers are forgotten. The views keep those that they have shown. */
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

  /** Returns whether anything in the folder is known. */
  hasVisited(folder: string): boolean {
    return this.#folders.has(folder);
  }

  /** Keeps the first answer about a path, because a view may have shown it to a program. */
  addFacts(path: string, facts: PathFacts): PathFacts {
    if ((this.#bytes += measureFacts(path, facts)) > bytesMax) this.clear();
    const { names } = this.#open(dirname(path));
    const first = names.get(basename(path)) ?? facts;
    names.set(basename(path), first);
    return first;
  }

  clear(): void {
    this.#folders.clear();
    this.#bytes = 0;
  }

  addListing(path: string, listing: Listing): void {
    this.#open(path).listing = listing;
  }

  /** Yields the known files of a zone in the folder of a path. */
  *listNeighbours(path: string, wanted: Zone | undefined): Generator<KnownFile> {
    const folder = dirname(path);
    for (const [name, { entry, zone }] of this.#folders.get(folder)?.names ?? [])
      if (entry !== undefined && zone === wanted) yield { path: join(folder, name), entry };
  }

  #open(path: string): KnownFolder {
    const folder = this.#folders.get(path) ?? { names: new Map() };
    this.#folders.set(path, folder);
    return folder;
  }
}
