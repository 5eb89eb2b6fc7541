import { join, resolve } from 'node:path';
import type { FallbackReason } from '@das/contracts';
import {
  type RemoteSettings,
  type FileAttribute,
  type FileEntry,
  type PathFacts,
  fileMessagePaths,
  filePathCharsMax,
} from '@das/contracts/file-protocol';
import type { Extent, Listing, MountSource } from '@das/mount';
import { listAncestors } from '@das/kernel';
import type { RemoteJob, Software } from './remote-job.js';
import { KnownPaths, measureFacts } from './known-paths.js';
import { DerivedPathPrefetcher } from './prefetch/derived-paths.js';
import { type BeginReply, PrefetchedReplies, noPrefetchPaths } from './prefetch/prefetched-replies.js';
import { InputPrefetcher } from './prefetch/inputs.js';
import type { Access, Prefetcher, PrefetchPaths } from './prefetch/prefetcher.js';
import { ReadAhead } from './prefetch/read-ahead.js';
import type { AttemptFileSession } from './attempt-file-session.js';
import { isCacheableForJob } from './software-index.js';

/** A listing may need this much memory (bytes), which suffices for about 250,000 names. */
const listingBytesMax = 128 * 1024 * 1024;

/**
 * The files of the submitter, as one part sees them. Asks the file service for all that the job and the cache of the node lack. With a
 * line that has no attempt, it serves a mount that outlives the parts.
 */
export class PartSource implements MountSource {
  clockOffsetMs = 0;
  readonly #own = new KnownPaths();
  readonly #early: PrefetchedReplies;
  readonly #prefetchers: readonly Prefetcher[];
  #chosen: Software | undefined;

  constructor(
    private readonly job: RemoteJob,
    private readonly session: AttemptFileSession,
  ) {
    const isOpen = (): boolean => session.isOpen;
    this.#early = new PrefetchedReplies(job, (path) => this.#find(path));
    this.#prefetchers = [
      new InputPrefetcher(job, this.#early, isOpen),
      new DerivedPathPrefetcher(job),
      new ReadAhead(job.extents, () => this.#software, isOpen),
    ];
  }

  get extentPrefixes(): readonly string[] {
    return this.job.extentPrefixes;
  }

  /** Must resolve before all questions. `items` are the paths that the first items name, if these are known. */
  async begin(items?: readonly string[]): Promise<BeginReply> {
    const isFirst = !this.job.hasBegun;
    const questions = items && this.#predict(items);
    const begun = await this.#early.askWithBegin(questions ?? noPrefetchPaths, (first) => this.#sendBegin(first));
    this.#chosen = this.job.software;
    this.job.extents.sendQueued();
    if (isFirst) this.#early.ask({ paths: listStartFolders(this.job.settings) });
    if (questions !== undefined) this.#start(questions);
    return begun;
  }

  /** Asks ahead for the work of the items that name these paths, if {@link begin} did not know them. */
  prefetch(items: readonly string[]): void {
    this.#start(this.#predict(items));
  }

  async stat(path: string): Promise<PathFacts> {
    const facts = this.#find(path) ?? (await this.session.guard(this.#learn(path)));
    this.#report({ kind: 'stat', path, facts });
    return facts;
  }

  async list(path: string): Promise<Listing> {
    const { index } = this.#software;
    const { zone } = await this.stat(path);
    const known = isCacheableForJob(zone) ? index.known : this.#own;
    const listing =
      known.findListing(path) ??
      (await this.session.guard(index.open(path, true)))?.listing ??
      (await this.#askNames(path));
    known.addListing(path, listing);
    this.#report({ kind: 'list', path, listing });
    return listing;
  }

  async readAttributes(path: string): Promise<readonly FileAttribute[]> {
    this.#report({ kind: 'attributes', path, facts: this.#find(path) });
    const early = await this.session.guard(this.#early.findAttributes(path));
    if (early?.answer === 'attributes') return early.attributes;
    return (await this.session.ask({ ask: 'attributes', path }, 'attributes')).attributes;
  }

  async fetch(path: string, entry: FileEntry, extent: number): Promise<Extent> {
    const { extents } = this.job;
    const wanted = { path, entry, extent };
    const isSoftware = this.#software.index.isSoftware(path);
    const isInSequence = extent > 0 && extents.has({ ...wanted, extent: extent - 1 }, isSoftware);
    this.#report({ kind: 'read', wanted, isSoftware, isInSequence });
    const answer = await this.session.guard(extents.fetch(wanted, isSoftware));
    if (!('refusal' in answer)) return answer;
    // Local items rewrite these files at any time, and programs do without them.
    if (answer.refusal.kind === 'changed' && this.#find(path)?.zone === 'cache') return { error: 'ESTALE' };
    throw this.fallBack(answer.refusal);
  }

  /** Adds what the hint needs to know about the path. The part now runs locally, where it can change what this node knows. */
  fallBack(fallback: FallbackReason): Error {
    const { kind, path = '' } = fallback;
    const facts = this.#find(path);
    if (kind === 'changed' && isCacheableForJob(facts?.zone)) this.job.forgetSoftware();
    if ((kind === 'write' || kind === 'changed') && facts?.zone === 'software') {
      this.job.changing.add(path);
      // Other nodes learn it at once. The next part repeats the request, and gets the new revision.
      this.job.link.ask({ ask: 'begin', changing: [path], committed: [], ...noPrefetchPaths }).catch(() => undefined);
    }
    const isListing = kind === 'read' && facts?.entry?.kind === 'folder';
    const secret = kind === 'read' || kind === 'write' ? facts?.secret : undefined;
    return this.session.fallBack({ ...fallback, ...(isListing && { detail: 'folder' }), ...secret });
  }

  get #software(): Software {
    return (this.#chosen ??= this.job.software);
  }

  #predict(items: readonly string[]): PrefetchPaths {
    const predictions = this.#prefetchers.map((one) => one.predict?.(items));
    const collect = (kind: keyof PrefetchPaths): string[] =>
      predictions
        .flatMap((one) => [...(one?.[kind] ?? []).entries()])
        // The first request has room for only a few paths. So the prefetchers take turns, and the first items get all of theirs.
        .sort(([one], [other]) => one - other)
        .map(([, path]) => path);
    const paths = new Set([...listAncestors(this.job.settings?.folder ?? '/'), ...collect('paths')]);
    return { paths: [...paths], inputs: collect('inputs'), folders: collect('folders') };
  }

  #start(questions: PrefetchPaths): void {
    this.#early.ask(questions);
    this.#report({ kind: 'start' });
  }

  #report(access: Access): void {
    for (const prefetcher of this.#prefetchers) prefetcher.observe(access);
    for (const prefetcher of this.#software.prefetchers) prefetcher.observe(access);
  }

  async #sendBegin(questions: PrefetchPaths): Promise<BeginReply> {
    const begun = await this.session.begin(questions);
    this.clockOffsetMs = begun.clockOffsetMs;
    return begun;
  }

  #find(path: string): PathFacts | undefined {
    return this.#own.findFacts(path) ?? this.#software.index.known.findFacts(path);
  }

  #remember(path: string, facts: PathFacts): PathFacts {
    return (
      this.#find(path) ?? (isCacheableForJob(facts.zone) ? this.#software.index.known : this.#own).addFacts(path, facts)
    );
  }

  async #learn(path: string): Promise<PathFacts> {
    const early = await (this.#early.takeFacts(path) ?? this.#software.index.search(path));
    return this.#find(path) ?? this.#remember(path, early ?? (await this.job.batcher.ask(path)));
  }

  async #askNames(path: string): Promise<Listing> {
    const names = new Map<string, PathFacts>();
    for (let from = 0, bytes = 0; bytes < listingBytesMax;) {
      const { names: page, next, error } = await this.session.ask({ ask: 'list', path, from }, 'list');
      if (error !== undefined) return { error };
      for (const { name, facts } of page) names.set(name, this.#remember(join(path, name), facts));
      if (next === undefined) return { names };
      bytes += page.reduce((sum, { name, facts }) => sum + measureFacts(path + name, facts), 1_000);
      if (next <= from || names.size > next) throw this.session.rejectReply();
      from = next;
    }
    throw this.session.fallBack({ kind: 'unsupported', path, detail: 'lists a folder with too many names' });
  }
}

/** Returns the folders that the start of a worker resolves name by name. */
function listStartFolders({ folder = '/', variables = {} }: Partial<RemoteSettings> = {}): string[] {
  const folders = [folder, ...(variables['PATH'] ?? '').split(':', fileMessagePaths)].map((one) =>
    resolve(folder, one),
  );
  return folders.filter((one) => one.length <= filePathCharsMax).flatMap(listAncestors);
}
