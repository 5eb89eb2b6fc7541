import { type UsedPaths, profileLimits } from '@das/contracts';
import { Habits } from '@das/workspace';
import { LRUCache } from 'lru-cache';

const profilesMax = 64;

/** The paths that the jobs of one program have used. It contains no answer, so nothing in it can be outdated. */
export class Profile {
  readonly habits = new Habits();
  readonly #used = new Map<string, Set<number>>();

  /** A full profile can consist of paths that the program no longer uses. */
  get isFull(): boolean {
    return this.#used.size >= profileLimits.paths;
  }

  /** Notes a path of software, and a block of it. */
  add(path: string, block?: number): void {
    const blocks = this.#used.get(path) ?? (this.isFull ? undefined : new Set<number>());
    if (blocks === undefined) return;
    this.#used.set(path, block !== undefined && blocks.size < profileLimits.blocks ? blocks.add(block) : blocks);
  }

  /** Returns the paths in the order of their first use. */
  list(): UsedPaths {
    return [...this.#used].map(([path, blocks]) => [path, [...blocks]]);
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
