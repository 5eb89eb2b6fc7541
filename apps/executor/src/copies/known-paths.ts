import { basename, dirname } from 'node:path';
import type { PathFacts } from '@das/contracts';
import { deleteOldest } from '@das/kernel';
import type { KnownFile, Listing } from '@das/workspace';

interface KnownFolder {
  readonly names: Map<string, PathFacts>;
  listing?: Listing;
}

const foldersMax = 20_000;

/** Answers of the file service, by folder. */
export class KnownPaths {
  readonly #folders = new Map<string, KnownFolder>();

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
    const { names } = this.#open(dirname(path));
    const first = names.get(basename(path)) ?? facts;
    names.set(basename(path), first);
    return first;
  }

  addListing(path: string, listing: Listing): void {
    this.#open(path).listing = listing;
  }

  /** Yields the known files in the folder of a path. */
  *listNeighbours(path: string): Generator<KnownFile> {
    const folder = dirname(path);
    for (const [name, { entry, zone }] of this.#folders.get(folder)?.names ?? [])
      if (entry !== undefined && zone !== 'private') yield { path: toChildPath(folder, name), entry };
  }

  #open(path: string): KnownFolder {
    const folder = this.#folders.get(path) ?? { names: new Map() };
    this.#folders.set(path, folder);
    deleteOldest(this.#folders, foldersMax);
    return folder;
  }
}

export const toChildPath = (folder: string, name: string): string => `${folder === '/' ? '' : folder}/${name}`;
