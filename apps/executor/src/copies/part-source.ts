import { dirname, join } from 'node:path';
import {
  type CopyRefusal,
  type FileAttribute,
  type FileEntry,
  type PathFacts,
  type Zone,
  fileMessagePaths,
} from '@das/contracts';
import {
  type Block,
  type Listing,
  type ViewSource,
  type WantedBlock,
  isSharedLibrary,
  measureBlock,
  planPack,
} from '@das/workspace';
import { type BlockCache, toBlockKey, toScopedKey } from './block-cache.js';
import type { CopyJob } from './copy-job.js';
import { KnownPaths, measureFacts } from './known-paths.js';
import type { ServiceLine } from './service-line.js';

/** A listing may need this much memory (bytes), which suffices for about 250,000 names. */
const listingBytesMax = 128 * 1024 * 1024;

const holdsForJob = (zone: Zone | undefined): boolean => zone === 'software' || zone === 'state' || zone === 'cache';

/** The files of the submitter, as one part sees them. Asks the file service for all that the job and the cache of the node lack. */
export class PartSource implements ViewSource {
  fetchedBytes = 0;
  readonly #own = new KnownPaths();
  #edition = 0;
  #named: ReadonlySet<string> = new Set();
  #foreseeing: Promise<unknown> | undefined;

  constructor(
    private readonly job: CopyJob,
    private readonly line: ServiceLine,
    private readonly cache: BlockCache,
    private readonly owner: string,
  ) {}

  /** Returns the edition for the worker of this part. Forgets the answers of the job if items have begun to change more software. */
  async renew(): Promise<number> {
    const changing = [...this.job.changing].slice(0, fileMessagePaths);
    const { edition } = await this.line.ask({ ask: 'edition', changing }, 'edition');
    for (const path of changing) this.job.changing.delete(path);
    if (edition > this.job.edition) this.job.software.clear();
    this.job.edition = Math.max(edition, this.job.edition);
    return (this.#edition = edition);
  }

  /** Asks for the input files of the part in one request. They then also travel in packs. */
  foresee(paths: string[]): void {
    this.#named = new Set(paths);
    if (paths.length > 0) this.#foreseeing = this.#askFacts(paths).catch(() => undefined);
  }

  async stat(path: string): Promise<PathFacts> {
    await this.#foreseeing;
    return this.#find(path) ?? this.job.takeTurn(`stat ${path}`, () => this.#learn(path));
  }

  list(path: string): Promise<Listing> {
    return this.job.takeTurn(`list ${path}`, async () => {
      const known = this.#choose((await this.stat(path)).zone);
      const listing = known.findListing(path) ?? (await this.#askNames(path));
      known.addListing(path, listing);
      return listing;
    });
  }

  async readAttributes(path: string): Promise<readonly FileAttribute[]> {
    return (await this.line.ask({ ask: 'attributes', path }, 'attributes')).attributes;
  }

  async fetch(path: string, entry: FileEntry, block: number): Promise<Block> {
    const wanted = { path, entry, block };
    const isSoftware = this.#find(path.split('/__pycache__/')[0]!)?.zone === 'software';
    const file = await this.cache.find(this.#toKey(wanted, isSoftware));
    // The packs of a folder overlap, but the blocks of large files can travel side by side.
    const topic = measureBlock(wanted) === entry.bytes ? dirname(path) : path;
    return file === undefined
      ? this.job.takeTurn(`read ${topic}`, () => this.#fetchMissing(wanted, isSoftware))
      : { file };
  }

  refuse(refusal: CopyRefusal): void {
    this.#refuse(refusal);
  }

  /** Adds what the hint needs to know about the path. The part now runs in place, where it can change what this node knows. */
  #refuse(refusal: CopyRefusal): Error {
    const { kind, path = '' } = refusal;
    const facts = this.#find(path);
    if (kind === 'changed' && holdsForJob(facts?.zone)) this.job.software.clear();
    if ((kind === 'write' || kind === 'changed') && facts?.zone === 'software') {
      this.job.changing.add(path);
      // Other nodes learn it at once. If this request fails, the next part repeats it.
      this.renew().catch(() => undefined);
    }
    const isListing = kind === 'read' && facts?.entry?.kind === 'folder';
    const secret = kind === 'read' || kind === 'write' ? facts?.secret : undefined;
    return this.line.refuse({ ...refusal, ...(isListing && { detail: 'folder' }), ...secret });
  }

  #find(path: string): PathFacts | undefined {
    return this.job.software.findFacts(path) ?? this.#own.findFacts(path);
  }

  #choose(zone: Zone | undefined): KnownPaths {
    // An answer of an earlier edition must not outlive its part.
    return holdsForJob(zone) && this.#edition === this.job.edition ? this.job.software : this.#own;
  }

  #remember(path: string, facts: PathFacts): PathFacts {
    return this.#find(path) ?? this.#choose(facts.zone).addFacts(path, facts);
  }

  async #learn(path: string): Promise<PathFacts> {
    const folder = dirname(path);
    const parent = this.#find(folder);
    const isNew =
      parent?.entry?.kind === 'folder' && holdsForJob(parent.zone) && !this.#choose(parent.zone).hasVisited(folder);
    if (isNew) await this.#glanceAt(folder);
    return this.#find(path) ?? this.#inferMissing(path) ?? (await this.#askFacts([path]))[0]!;
  }

  /**
   * The loader and Python search many folders for each library, which causes a third of the requests of a job. For other names, only
   * the service knows whether an item may create them.
   */
  #inferMissing(path: string): PathFacts | undefined {
    const folder = dirname(path);
    if (!isSharedLibrary(path) || this.#find(folder)?.zone !== 'software') return undefined;
    const listing = this.job.software.findListing(folder);
    const isSoftware =
      listing && 'names' in listing && [...listing.names.values()].every(({ zone }) => holdsForJob(zone));
    return isSoftware ? this.#remember(path, { zone: 'software', error: 'ENOENT' }) : undefined;
  }

  /** Learns the first page of a folder of software, because a program that needs one of its files usually needs more. */
  async #glanceAt(folder: string): Promise<void> {
    const reply = await this.line.tryAsk({ ask: 'list', path: folder, from: 0 });
    if (reply.answer !== 'list' || reply.error !== undefined) return;
    const names = new Map(reply.names.map(({ name, facts }) => [name, this.#remember(join(folder, name), facts)]));
    if (reply.next === undefined) this.#choose('software').addListing(folder, { names });
  }

  async #askFacts(paths: string[]): Promise<PathFacts[]> {
    const { facts } = await this.line.ask({ ask: 'stat', paths }, 'stat');
    if (facts.length !== paths.length) throw this.line.rejectReply();
    return facts.map((one, at) => this.#remember(paths[at]!, one));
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

  async #fetchMissing(wanted: WantedBlock, isSoftware: boolean): Promise<Block> {
    const key = this.#toKey(wanted, isSoftware);
    const zone = this.#find(wanted.path)?.zone;
    if (!this.cache.has(key)) {
      // Other files must not reach this node unless an item reads them.
      const neighbours = [...this.#choose(zone).listNeighbours(wanted.path, zone)].filter(
        ({ path }) => isSoftware || (zone === 'work' && this.#named.has(path)),
      );
      const pack = planPack(wanted, neighbours, (one) => this.cache.has(this.#toKey(one, isSoftware)));
      const { error, refusal } = await this.#askBlocks(pack, isSoftware);
      // Items in place rewrite these files at any time, and programs do without them.
      if (refusal?.kind === 'changed' && zone === 'cache') return { error: 'ESTALE' };
      if (refusal !== undefined) throw this.#refuse(refusal);
      if (error !== undefined) return { error };
    }
    const file = await this.cache.find(key);
    if (file === undefined) throw this.line.refuse({ kind: 'nodeDisk' });
    return { file };
  }

  /** Stores the blocks that arrive. Returns the answer about the first one. */
  async #askBlocks(pack: readonly WantedBlock[], isSoftware: boolean) {
    const request = pack.map(({ path, entry, block }) => ({ path, version: entry.version, block }));
    const { blocks } = await this.line.ask({ ask: 'read', blocks: request }, 'read');
    if (blocks.length !== pack.length) throw this.line.rejectReply();
    await Promise.all(pack.map((wanted, at) => this.#store(wanted, isSoftware, blocks[at]?.content)));
    return blocks[0]!;
  }

  async #store(wanted: WantedBlock, isSoftware: boolean, content: string | undefined): Promise<void> {
    if (content === undefined) return;
    const bytes = Buffer.from(content, 'base64');
    if (bytes.length !== measureBlock(wanted)) throw this.line.refuse({ kind: 'changed', path: wanted.path });
    this.fetchedBytes += bytes.length;
    await this.cache.store(this.#toKey(wanted, isSoftware), bytes).catch(({ code }: NodeJS.ErrnoException) => {
      throw this.line.refuse({ kind: 'nodeDisk', detail: code });
    });
  }

  /** Only software and its bytecode stay in the cache after the job. */
  #toKey({ entry, block }: WantedBlock, isSoftware: boolean): string {
    const key = toBlockKey(this.owner, entry.version, block);
    return isSoftware ? key : toScopedKey(key, this.job.scope);
  }
}
