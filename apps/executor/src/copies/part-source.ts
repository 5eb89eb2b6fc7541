import { join } from 'node:path';
import { type CopyRefusal, type FileAttribute, type FileEntry, type PathFacts, fileMessagePaths } from '@das/contracts';
import {
  type Extent,
  type Listing,
  type ViewSource,
  type WantedExtent,
  listNextExtents,
  measureClockOffset,
} from '@das/workspace';
import type { CopyJob, Software } from './copy-job.js';
import { KnownPaths, measureFacts } from './known-paths.js';
import { type Begun, type Guesses, PartGuesses, noGuesses } from './part-guesses.js';
import type { ServiceLine } from './service-line.js';
import { holdsForJob } from './software-index.js';

/** A listing may need this much memory (bytes), which suffices for about 250,000 names. */
const listingBytesMax = 128 * 1024 * 1024;

/**
 * The files of the submitter, as one part sees them. Asks the file service for all that the job and the cache of the node lack. With a
 * line that has no attempt, it serves a view that outlives the parts.
 */
export class PartSource implements ViewSource {
  clockOffsetMs = 0;
  readonly #own = new KnownPaths();
  readonly #guesses: PartGuesses;
  #chosen: Software | undefined;

  constructor(
    private readonly job: CopyJob,
    private readonly line: ServiceLine,
  ) {
    this.#guesses = new PartGuesses(job, {
      find: (path) => this.#find(path),
      isOpen: () => line.isOpen,
    });
  }

  get extentPrefixes(): readonly string[] {
    return this.job.extentPrefixes;
  }

  /** Must resolve before all questions. `items` are the paths that the first items name, if these are known. */
  async begin(items?: readonly string[]): Promise<Begun> {
    const isFirst = !this.job.hasBegun;
    const begun = await this.#guesses.askWithBegin(items, (guesses) => this.#askEdition(guesses));
    this.#chosen = this.job.software;
    this.job.extents.sendGuesses();
    if (isFirst) this.#guesses.foreseeStart();
    if (items !== undefined) this.foresee(items);
    return begun;
  }

  /** Asks ahead for the work of the items that name these paths. */
  foresee(items: readonly string[]): void {
    this.#guesses.foreseeItems(items);
  }

  async stat(path: string): Promise<PathFacts> {
    const facts = this.#find(path) ?? (await this.line.guard(this.#learn(path)));
    if (this.#software.index.isSoftware(path)) this.job.profile.addPath(path);
    else if (!holdsForJob(facts.zone) && facts.zone !== 'hidden') this.#guesses.notePath(path);
    return facts;
  }

  async list(path: string): Promise<Listing> {
    const { index } = this.#software;
    const { zone } = await this.stat(path);
    const known = holdsForJob(zone) ? index.known : this.#own;
    const listing =
      known.findListing(path) ??
      (await this.line.guard(index.open(path, true)))?.listing ??
      (await this.#askNames(path));
    known.addListing(path, listing);
    // Python lists a folder, and then reads the bytecode of a module.
    if ('names' in listing && listing.names.has('__pycache__')) void index.open(join(path, '__pycache__'), true);
    return listing;
  }

  async readAttributes(path: string): Promise<readonly FileAttribute[]> {
    const guessed = await this.line.guard(this.#guesses.findAttributes(path));
    if (guessed?.answer === 'attributes') return guessed.attributes;
    return (await this.line.ask({ ask: 'attributes', path }, 'attributes')).attributes;
  }

  async fetch(path: string, entry: FileEntry, extent: number): Promise<Extent> {
    const answer = await this.line.guard(this.#fetchWithGuesses({ path, entry, extent }));
    if (!('refusal' in answer)) return answer;
    // Items in place rewrite these files at any time, and programs do without them.
    if (answer.refusal.kind === 'changed' && this.#find(path)?.zone === 'cache') return { error: 'ESTALE' };
    throw this.#refuse(answer.refusal);
  }

  refuse(refusal: CopyRefusal): void {
    this.#refuse(refusal);
  }

  get #software(): Software {
    return (this.#chosen ??= this.job.software);
  }

  async #askEdition(guesses: Guesses): Promise<Begun> {
    const { job } = this;
    const [changing, committed] = [
      [...job.changing].slice(0, fileMessagePaths),
      job.committed.splice(0, fileMessagePaths),
    ];
    const asked = job.clock.now();
    const begun = await this.line.ask({ ask: 'begin', changing, committed, ...guesses }, 'begin');
    this.clockOffsetMs = measureClockOffset(asked, begun.now, job.clock.now());
    for (const path of changing) job.changing.delete(path);
    job.adoptEdition(begun.edition);
    return begun;
  }

  /** Adds what the hint needs to know about the path. The part now runs in place, where it can change what this node knows. */
  #refuse(refusal: CopyRefusal): Error {
    const { kind, path = '' } = refusal;
    const facts = this.#find(path);
    if (kind === 'changed' && holdsForJob(facts?.zone)) this.job.forgetSoftware();
    if ((kind === 'write' || kind === 'changed') && facts?.zone === 'software') {
      this.job.changing.add(path);
      // Other nodes learn it at once. The next part repeats the request, and gets the new edition.
      this.job.link.ask({ ask: 'begin', changing: [path], committed: [], ...noGuesses }).catch(() => undefined);
    }
    const isListing = kind === 'read' && facts?.entry?.kind === 'folder';
    const secret = kind === 'read' || kind === 'write' ? facts?.secret : undefined;
    return this.line.refuse({ ...refusal, ...(isListing && { detail: 'folder' }), ...secret });
  }

  #find(path: string): PathFacts | undefined {
    return this.#own.findFacts(path) ?? this.#software.index.known.findFacts(path);
  }

  #remember(path: string, facts: PathFacts): PathFacts {
    return this.#find(path) ?? (holdsForJob(facts.zone) ? this.#software.index.known : this.#own).addFacts(path, facts);
  }

  async #learn(path: string): Promise<PathFacts> {
    const guessed = await (this.#guesses.takeFacts(path) ?? this.#software.index.search(path));
    return this.#find(path) ?? this.#remember(path, guessed ?? (await this.job.batcher.ask(path)));
  }

  async #askNames(path: string): Promise<Listing> {
    const names = new Map<string, PathFacts>();
    for (let from = 0, bytes = 0; bytes < listingBytesMax;) {
      const { names: page, next, error } = await this.line.ask({ ask: 'list', path, from }, 'list');
      if (error !== undefined) return { error };
      for (const { name, facts } of page) names.set(name, this.#remember(join(path, name), facts));
      if (next === undefined) return { names };
      bytes += page.reduce((sum, { name, facts }) => sum + measureFacts(path + name, facts), 1_000);
      if (next <= from || names.size > next) throw this.line.rejectReply();
      from = next;
    }
    throw this.line.refuse({ kind: 'unsupported', path, detail: 'lists a folder with too many names' });
  }

  /** The needed extent goes first. */
  #fetchWithGuesses(wanted: WantedExtent): ReturnType<CopyJob['extents']['fetch']> {
    const [{ extents }, { index, guesses }, { path, extent }] = [this.job, this.#software, wanted];
    const isSoftware = index.isSoftware(path);
    const isInSequence = extent > 0 && extents.has({ ...wanted, extent: extent - 1 }, isSoftware);
    const ahead = listNextExtents(wanted, isSoftware, isInSequence);
    if (isSoftware && extent === 0) guesses.expectLibraries(wanted);
    const fetching = extents.fetch(wanted, isSoftware);
    if (isSoftware) guesses.follow(wanted, ahead);
    else extents.prefetch(ahead, { isSoftware, isUrgent: true, isWanted: () => this.line.isOpen });
    this.#guesses.noteExtent(wanted, isInSequence);
    return fetching;
  }
}
