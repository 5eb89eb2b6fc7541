import { type UsedPaths, profileLimits } from '@das/contracts';
import { PathPatterns } from '@das/workspace';
import { LRUCache } from 'lru-cache';
import type { FileLink } from '../file-link.js';
import type { Access, Prefetcher, SoftwareSource } from './prefetcher.js';

const profilesMax = 64;

/** The paths that the jobs of one program have used. It contains no answer, so nothing in it can be outdated. */
export class Profile {
  /** Whether items have used the paths that they name, and whether they have read these files. */
  namesFiles = false;
  readsItems = false;
  readonly patterns = new PathPatterns();
  /** The latest folders in which items have created files. */
  outputFolders: readonly string[] = [];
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

/** Records the software that a job uses, and fetches at once what an earlier job or another node has recorded. */
export class ProfilePrefetcher implements Prefetcher {
  #hasShared = false;

  constructor(private readonly job: { readonly profile: Profile; readonly link: Pick<FileLink, 'ask'> }) {}

  observe(access: Access): void {
    const { profile } = this.job;
    if (access.kind === 'stat' && access.isSoftware) profile.addPath(access.path);
    if (access.kind !== 'read' || !access.isSoftware) return;
    profile.addPath(access.wanted.path);
    profile.addExtent(access.wanted.path, access.wanted.extent);
  }

  /** Call it when the job begins on this node. @throws the errors of the link. */
  async recall(software: SoftwareSource): Promise<void> {
    const own = this.job.profile.list();
    const used = own.length > 0 ? own : await this.#askService();
    const paths = used.map(([path]) => path).sort();
    await Promise.all(paths.map((path) => software.index.prefetchFacts(path)));
    const wanted = used.flatMap(([path, extents]) => software.index.listKnown(path, extents));
    software.prefetch(wanted, false);
  }

  /** Call it after each part. So only the first nodes of a job discover its files one by one. */
  share(): void {
    if (!this.#hasShared) this.job.link.ask({ ask: 'profile', used: this.job.profile.list() }).catch(() => undefined);
    this.#hasShared = true;
  }

  async #askService(): Promise<UsedPaths> {
    const reply = await this.job.link.ask({ ask: 'profile' });
    const used = reply.answer === 'profile' ? reply.used : [];
    this.#hasShared = used.length > 0;
    return used;
  }
}
