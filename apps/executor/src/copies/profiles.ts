import { type UsedPaths, profileLimits } from '@das/contracts';
import { Habits } from '@das/workspace';
import { LRUCache } from 'lru-cache';

const profilesMax = 64;

/** The paths that the jobs of one program have used. It contains no answer, so nothing in it can be outdated. */
export class Profile {
  readonly habits = new Habits();
  readonly #used = new Set<string>();
  /** It also has files that were fetched ahead, and that the program may never use. */
  readonly #extents = new LRUCache<string, Set<number>>({ max: 2 * profileLimits.paths });

  /** A full profile can consist of paths that the program no longer uses. */
  get isFull(): boolean {
    return this.#used.size >= profileLimits.paths;
  }

  /** Notes a path of software that the program has used. */
  addPath(path: string): void {
    if (!this.isFull) this.#used.add(path);
  }

  addExtent(path: string, extent: number): void {
    const extents = this.#extents.get(path) ?? new Set<number>();
    if (extents.size < profileLimits.extents) this.#extents.set(path, extents.add(extent));
  }

  /** Returns the paths in the order of their first use. */
  list(): UsedPaths {
    return [...this.#used].map((path) => [path, [...(this.#extents.get(path) ?? [])]]);
  }
}

/** The profiles of this node. The owner of the job is a part of each key, so a profile never serves another user. */
export class Profiles {
  readonly #profiles = new LRUCache<string, Profile>({ max: profilesMax });

  open(owner: string, name: string): Profile {
    const key = JSON.stringify([owner, name]);
    const known = this.#profiles.get(key);
    const profile = known === undefined || known.isFull ? new Profile() : known;
    this.#profiles.set(key, profile);
    return profile;
  }
}
