import { join } from 'node:path';
import {
  type CopyRefusal,
  type FileAttribute,
  type FileEntry,
  type PathFacts,
  fileMessageBytes,
  fileBlockBytes,
  fileMessagePaths,
} from '@das/contracts';
import {
  type Block,
  type KnownFile,
  type Listing,
  type ViewSource,
  type WantedBlock,
  listAncestors,
  listBlocks,
  listNextBlocks,
} from '@das/workspace';
import type { CopyJob, Software } from './copy-job.js';
import { KnownPaths, measureFacts } from './known-paths.js';
import type { ServiceLine } from './service-line.js';
import { holdsForJob } from './software-index.js';

/** A listing may need this much memory (bytes), which suffices for about 250,000 names. */
const listingBytesMax = 128 * 1024 * 1024;
/** So much of the inputs of a part travels before an item reads it. */
const inputBlocksMax = (64 * 1024 * 1024) / fileBlockBytes;

/**
 * The files of the submitter, as one part sees them. Asks the file service for all that the job and the cache of the node lack. With a
 * line that has no attempt, it serves a view that outlives the parts.
 */
export class PartSource implements ViewSource {
  readonly #own = new KnownPaths();
  readonly #foreseen = new Map<string, Promise<unknown>>();
  #chosen: Software | undefined;
  #items: ReadonlySet<string> = new Set();
  #learnHabit: ((path: string) => void) | undefined;
  #hasInputs = false;

  constructor(
    private readonly job: CopyJob,
    private readonly line: ServiceLine,
  ) {}

  get blockPrefixes(): readonly string[] {
    return this.job.blockPrefixes;
  }

  /** Returns the edition for the worker of this part. Must precede all questions. */
  async renew(): Promise<number> {
    const edition = await this.#askEdition();
    this.#chosen = this.job.software;
    return edition;
  }

  /** Asks in one round trip for the paths that the items name, and for the paths that earlier items have derived from their names. */
  foresee(items: readonly string[]): void {
    const { habits } = this.job.profile;
    [this.#items, this.#learnHabit] = [new Set(items), habits.watch(items)];
    const paths = new Set([...listAncestors(this.job.settings?.folder ?? '/'), ...habits.foresee(items)]);
    for (const path of paths)
      if (this.#find(path) === undefined)
        this.#foreseen.set(
          path,
          this.#askFacts(path).catch(() => undefined),
        );
    if (habits.readsItems) void this.#prefetchInputs();
  }

  async stat(path: string): Promise<PathFacts> {
    const facts = this.#find(path) ?? (await this.line.guard(this.#learn(path)));
    if (this.#software.index.isSoftware(path)) this.job.profile.add(path);
    else if (!holdsForJob(facts.zone) && facts.zone !== 'hidden') this.#learnHabit?.(path);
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
    return (await this.line.ask({ ask: 'attributes', path }, 'attributes')).attributes;
  }

  async fetch(path: string, entry: FileEntry, block: number): Promise<Block> {
    const answer = await this.line.guard(this.#fetchWithGuesses({ path, entry, block }));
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

  async #askEdition(): Promise<number> {
    const changing = [...this.job.changing].slice(0, fileMessagePaths);
    const reply = await this.line.guard(this.job.link.ask({ ask: 'edition', changing }));
    const { edition } = this.line.expect(reply, 'edition');
    for (const path of changing) this.job.changing.delete(path);
    this.job.adoptEdition(edition);
    return edition;
  }

  /** Adds what the hint needs to know about the path. The part now runs in place, where it can change what this node knows. */
  #refuse(refusal: CopyRefusal): Error {
    const { kind, path = '' } = refusal;
    const facts = this.#find(path);
    if (kind === 'changed' && holdsForJob(facts?.zone)) this.job.forgetSoftware();
    if ((kind === 'write' || kind === 'changed') && facts?.zone === 'software') {
      this.job.changing.add(path);
      // Other nodes learn it at once. The next part repeats the request, and gets the new edition.
      this.#askEdition().catch(() => undefined);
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
    await (this.#foreseen.get(path) ?? this.#software.index.search(path));
    return this.#find(path) ?? this.#askFacts(path);
  }

  async #askFacts(path: string): Promise<PathFacts> {
    return this.#remember(path, await this.job.batcher.ask(path));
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

  /** The needed block goes first. */
  #fetchWithGuesses(wanted: WantedBlock): ReturnType<CopyJob['blocks']['fetch']> {
    const [{ blocks, profile }, { index, guesses }, { path, entry, block }] = [this.job, this.#software, wanted];
    const isSoftware = index.isSoftware(path);
    const isInSequence = block > 0 && blocks.has({ ...wanted, block: block - 1 }, isSoftware);
    const ahead = listNextBlocks(wanted, isSoftware, isInSequence);
    if (isSoftware && block === 0) guesses.expectLibraries(wanted);
    const fetching = blocks.fetch(wanted, isSoftware);
    if (isSoftware) guesses.follow(wanted, ahead);
    else blocks.prefetch(ahead, { isSoftware, isUrgent: true, isWanted: () => this.line.isOpen });
    // A program that reads only the head of a large file must not cause all of it to travel.
    if (this.#items.has(path) && (entry.bytes <= fileMessageBytes || (isInSequence && block >= 3))) {
      profile.habits.readsItems = true;
      void this.#prefetchInputs();
    }
    return fetching;
  }

  async #prefetchInputs(): Promise<void> {
    if (this.#hasInputs) return;
    this.#hasInputs = true;
    await Promise.all(this.#foreseen.values());
    const inputs: WantedBlock[] = [];
    for (const file of [...this.#items].flatMap((path) => this.#findInput(path) ?? []))
      inputs.push(...listBlocks(file, 0, inputBlocksMax - inputs.length));
    this.job.blocks.prefetch(inputs, { isSoftware: false, isWanted: () => this.line.isOpen });
  }

  #findInput(path: string): KnownFile | undefined {
    const { zone, entry } = this.#find(path) ?? {};
    return (zone === 'work' || zone === 'readable') && entry?.kind === 'file' ? { path, entry } : undefined;
  }
}
