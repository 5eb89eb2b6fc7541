import { PathPatterns } from '../../core/path-patterns.js';
import { LRUCache } from 'lru-cache';

const profilesMax = 64;

/** How the items of one program use the work. It contains no answer, so nothing in it can be outdated. */
export class Profile {
  /** Whether items have used the paths that they name, and whether they have read these files. */
  namesFiles = false;
  readsItems = false;
  readonly patterns = new PathPatterns();
  /** The latest folders in which items have created files. */
  outputFolders: readonly string[] = [];
}

/** The profiles of this node. The owner of the job is a part of each key, so a profile never serves another user. */
export class Profiles {
  readonly #profiles = new LRUCache<string, Profile>({ max: profilesMax });

  open(owner: string, name: string): Profile {
    const key = JSON.stringify([owner, name]);
    const profile = this.#profiles.get(key) ?? new Profile();
    this.#profiles.set(key, profile);
    return profile;
  }
}
