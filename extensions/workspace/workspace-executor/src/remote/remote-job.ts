import process from 'node:process';
import type { JobAttempt } from '@das/contracts';
import type { RemoteSettings, FileReply } from '@das/contracts/file-protocol';
import type { Clock } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import type { ExtentCache } from './extent-cache.js';
import { ExtentFetcher } from './extent-fetcher.js';
import { FactBatcher } from './fact-batcher.js';
import type { FileLink } from './file-link.js';
import { LibraryPrefetcher } from './prefetch/libraries.js';
import type { Prefetcher, SoftwareSource } from './prefetch/prefetcher.js';
import { Profile, type Profiles } from './prefetch/profiles.js';
import { PythonPrefetcher } from './prefetch/python-packages.js';
import { ProjectList } from './project-list.js';
import { SoftwareIndex } from './software-index.js';

export interface RemoteJobContext {
  readonly link: FileLink;
  readonly cache: ExtentCache;
  readonly profiles: Profiles;
  readonly owner: string;
  readonly clock: Pick<Clock, 'monotonic' | 'now'>;
}

/** The knowledge of a node about the software of a job. A change of the software replaces it as a whole. */
export interface Software extends SoftwareSource {
  readonly prefetchers: readonly Prefetcher[];
}

/** The state that the parts of one job share on this node. */
export class RemoteJob {
  readonly link: FileLink;
  readonly cache: ExtentCache;
  readonly clock: RemoteJobContext['clock'];
  readonly extents: ExtentFetcher;
  readonly batcher: FactBatcher;
  readonly project: ProjectList;
  /** The files that a mount tries before it asks for an extent begin with these texts. */
  readonly extentPrefixes: readonly string[];
  /** The attempts whose records the file service can delete. The next part passes them on. */
  readonly committed: JobAttempt[] = [];
  /** The latest inputs that were fetched. The cache probably has them, so the first request of a part does not ask for their content. */
  readonly inputs = new LRUCache<string, true>({ max: 4_096 });
  /** The software that local items change, until the file service knows it. */
  readonly changing = new Set<string>();
  /** The workers of an earlier revision have outdated answers, so they get no further part. */
  revision = 0;
  profile = new Profile();
  hasBegun = false;
  /** Items have had both effects and changes, so each part ends after its first item. */
  returnsEachItem = false;
  /** The number of items that have failed here since the last success, and that no local node could confirm. */
  failuresInRow = 0;
  /** Set if further items would probably fail here. Each part that can run locally then falls back before it begins. */
  refusal: Error | undefined;
  /** The monotonic time since which the job has had no part and no worker here (ms). */
  idleSince: number | undefined;
  #settings: RemoteSettings | undefined;
  #describing: Promise<FileReply> | undefined;
  #software: Software | undefined;

  constructor(private readonly context: RemoteJobContext) {
    const { link, cache, clock, owner } = context;
    this.link = link;
    this.cache = cache;
    this.clock = clock;
    this.extents = new ExtentFetcher(link, cache, owner);
    this.batcher = new FactBatcher(link);
    this.project = new ProjectList(link);
    this.extentPrefixes = this.extents.prefixes.map((prefix) => cache.locate(prefix));
  }

  get settings(): RemoteSettings | undefined {
    return this.#settings;
  }

  get software(): Software {
    return (this.#software ??= this.#createSoftware());
  }

  /** Asks for the settings. The parts that start together share the request. */
  describe(): Promise<FileReply> {
    const ask = (): Promise<FileReply> => this.link.ask({ ask: 'describe', arch: process.arch });
    return (this.#describing ??= ask().finally(() => (this.#describing = undefined)));
  }

  /** Keeps the first settings, and returns them. */
  adoptSettings(settings: RemoteSettings): RemoteSettings {
    if (this.#settings === undefined) this.profile = this.context.profiles.open(this.context.owner, settings.profile);
    return (this.#settings ??= settings);
  }

  /** Forgets the software if items have begun to change more of it. */
  adoptRevision(revision: number): void {
    if (revision > this.revision) this.forgetSoftware();
    this.revision = Math.max(revision, this.revision);
  }

  /** Running parts keep their answers. */
  forgetSoftware(): void {
    this.#software = undefined;
  }

  /** Closes the stream, and deletes the files other than software. Never rejects. */
  close(): Promise<void> {
    this.link.close();
    return this.extents.close();
  }

  #createSoftware(): Software {
    const source: SoftwareSource = {
      link: this.link,
      index: new SoftwareIndex(this.link, this.batcher),
      prefetch: (extents, isUrgent) => this.extents.prefetch(extents, { isSoftware: true, isUrgent }),
    };
    return { ...source, prefetchers: [new LibraryPrefetcher(source), new PythonPrefetcher(source)] };
  }
}
