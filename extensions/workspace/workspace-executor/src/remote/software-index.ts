import { basename, dirname, join } from 'node:path';
import { type PathFacts, type Zone, fileMessagePaths, filePathCharsMax } from '@das/contracts/file-protocol';
import type { KnownFile, WantedExtent } from '../core/batches.js';
import type { Listing } from '@das/mount';
import { hasOwnZone } from '@das/path-rules';
import { LRUCache } from 'lru-cache';
import type { FactBatcher } from './fact-batcher.js';
import type { FileLink } from './file-link.js';
import { KnownPaths } from './known-paths.js';

/** Returns whether the answers of a zone hold for the whole job. */
export const isCacheableForJob = (zone: Zone | undefined): boolean => zone === 'software' || zone === 'cache';

/** Facts cost the submitter much more than names. So they come along only for a small folder, or for one that is used often. */
const factsMax = { first: 64, later: 2 * fileMessagePaths };
const oftenUses = 3;
/** Limits the memory for the names of all folders. */
const namesMax = 500_000;

interface Folder {
  readonly names: ReadonlySet<string>;
  /** The zone of the names that do not exist. Undefined if only the service can decide on a name. */
  readonly missing: Zone | undefined;
  /** Set if the facts of all names have arrived. */
  readonly listing: Listing | undefined;
  uses: number;
}

/** The answers that hold for the whole job, within one revision. It asks for whole folders of software, so that most searches end here. */
export class SoftwareIndex {
  readonly known = new KnownPaths();
  readonly #folders = new LRUCache<string, Folder>({
    maxSize: namesMax,
    sizeCalculation: ({ names }) => names.size + 1,
  });
  readonly #pending = new Map<string, Promise<unknown>>();

  constructor(
    private readonly link: Pick<FileLink, 'ask' | 'meter'>,
    private readonly batcher: FactBatcher,
  ) {}

  /** Keeps an answer if it holds for the job. The first one counts. */
  learn(path: string, facts: PathFacts): void {
    if (isCacheableForJob(facts.zone) && path.length <= filePathCharsMax) this.known.addFacts(path, facts);
  }

  /** Returns whether a known path is software, or its bytecode. */
  isSoftware(path: string): boolean {
    const owner = path.split(/\/__pycache__(?:\/|$)/, 1)[0]!;
    return this.known.findFacts(path) !== undefined && this.known.findFacts(owner)?.zone === 'software';
  }

  /** Returns a path with its entry if it is a known file of software. */
  findFile(path: string): KnownFile | undefined {
    const entry = this.known.findFacts(path)?.entry;
    return entry?.kind === 'file' && this.isSoftware(path) ? { path, entry } : undefined;
  }

  /** Returns these extents of a known file of software, or none. */
  listKnown(path: string, extents: readonly number[]): WantedExtent[] {
    const file = this.findFile(path);
    return file === undefined ? [] : extents.map((extent) => ({ ...file, extent }));
  }

  /** Returns the names of a folder that was opened before. */
  findNames(path: string): ReadonlySet<string> | undefined {
    return this.#folders.get(path)?.names;
  }

  /** Asks for a path that is probably software. Never rejects. */
  prefetchFacts(path: string): Promise<unknown> {
    if (path.length > filePathCharsMax) return Promise.resolve();
    return this.#once(
      `stat ${path}`,
      async () => this.known.findFacts(path) ?? this.learn(path, await this.batcher.ask(path)),
    );
  }

  /** Returns the facts of a path in a folder of software. Returns undefined if the caller must ask itself. Never rejects. */
  async search(path: string): Promise<PathFacts | undefined> {
    const pending = this.#pending.get(`stat ${path}`);
    const parent = dirname(path);
    const name = basename(path);
    const folder = pending === undefined ? await this.open(parent, false) : undefined;
    const isUnknown = folder !== undefined && this.known.findFacts(path) === undefined;
    if (isUnknown && folder.missing !== undefined && !folder.names.has(name) && !hasOwnZone(path))
      this.learn(path, { zone: folder.missing, error: 'ENOENT' });
    else if (isUnknown && (folder.uses += 1) === oftenUses) await this.open(parent, true);
    else await (isUnknown ? this.prefetchFacts(path) : pending);
    return this.known.findFacts(path);
  }

  /** Returns undefined unless the path is a known folder of software. With `needsFacts`, tries to get its listing. Never rejects. */
  async open(path: string, needsFacts: boolean): Promise<Folder | undefined> {
    if (this.known.findFacts(path)?.entry?.kind !== 'folder' || !this.isSoftware(path)) return undefined;
    const isThorough = needsFacts || this.link.meter.isFar;
    if (!this.#folders.has(path)) await this.#once(`names ${path}`, () => this.#askNames(path, isThorough));
    const { names, listing } = this.#folders.get(path) ?? {};
    if (needsFacts && listing === undefined && names !== undefined && names.size > 0 && names.size <= factsMax.later)
      await this.#once(`names ${path}`, () => this.#askNames(path, true));
    return this.#folders.get(path);
  }

  async #askNames(path: string, isThorough: boolean): Promise<void> {
    const reply = await this.link.ask({ ask: 'names', path, factsMax: isThorough ? factsMax.later : factsMax.first });
    if (reply.answer !== 'names') return;
    const { names, facts, missing } = reply;
    const described = facts?.length === names.length ? names.map((name, at) => [name, facts[at]!] as const) : undefined;
    for (const [name, one] of described ?? []) this.learn(join(path, name), one);
    // The facts of other zones hold for one part, so a listing with them must be asked for again.
    const isLasting = described?.every(([, { zone }]) => isCacheableForJob(zone)) === true;
    const present = described?.map(([name, one]) => [name, this.known.findFacts(join(path, name)) ?? one] as const);
    const listing = isLasting ? { names: new Map(present?.filter(([, { error }]) => error !== 'ENOENT')) } : undefined;
    this.#folders.set(path, { names: new Set(names), missing, listing, uses: this.#folders.get(path)?.uses ?? 0 });
  }

  #once(key: string, ask: () => Promise<unknown>): Promise<unknown> {
    const forget = (): boolean => this.#pending.delete(key);
    return this.#pending.getOrInsertComputed(key, () => ask().then(forget, forget));
  }
}
