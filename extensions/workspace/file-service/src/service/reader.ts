import { type BigIntStats, constants, fstatSync, opendirSync, readSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { brotliCompressSync, constants as zlibConstants } from 'node:zlib';
import { decodeExactly } from '@das/bundles';
import {
  type FileReply,
  type FileRequest,
  type Zone,
  fileExtentBytes,
  fileMessageBytes,
  fileMessagePaths,
} from '@das/contracts/file-protocol';
import { tryOr, listAncestors } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import type { FolderRead } from '@das/local-workspaces';
import type { DatabaseGuard } from './database-guard.js';
import { type Inspector, holdsData } from './inspector.js';
import type { JobRules } from './job-rules.js';
import { getCode, toFallbackReason } from './fallback.js';
import { FallbackError, fallBack } from '@das/path-rules';
import type { Snapshots } from './snapshots.js';
import { type Walker, pathErrors, withWalker } from './walker.js';

type Request<Ask> = Extract<FileRequest, { ask: Ask }>;
type Reply<Answer> = Extract<FileReply, { answer: Answer }>;

/** Number of listings whose later pages have not been requested yet. */
const openListingsMax = 64;
const closedZones: ReadonlySet<Zone> = new Set(['hidden', 'private']);

/** Returns the names in a folder, in the order of the file system. `readdirSync` would sort them. @throws file system errors. */
export function listNames(walker: Walker, folder: string): string[] {
  const listing = opendirSync(walker.enter(folder), { encoding: 'buffer' as BufferEncoding, bufferSize: 256 });
  const names: string[] = [];
  try {
    for (let entry = listing.readSync(); entry !== null; entry = listing.readSync())
      names.push(decodeExactly(entry.name as unknown as Buffer));
    return names;
  } finally {
    listing.closeSync();
  }
}

/** The fastest level halves a library. */
function compress(content: Buffer): Reply<'read'>['extents'][number] {
  const compressed = brotliCompressSync(content, { params: { [zlibConstants.BROTLI_PARAM_QUALITY]: 0 } });
  return compressed.length < content.length ? { content: compressed, isCompressed: true } : { content };
}

/** Answers the requests that change nothing. The calls are synchronous, because that is several times faster and a request is small. */
export class Reader {
  /** The pages of a listing come from the same names. Otherwise, a deletion between two pages would hide another file. */
  readonly #listings = new LRUCache<string, readonly string[]>({ max: openListingsMax });

  constructor(
    private readonly inspector: Inspector,
    private readonly log: ReadLog,
    private readonly snapshots: Snapshots,
    private readonly databases: DatabaseGuard,
  ) {}

  /** @throws file system errors. */
  stat({ paths }: Request<'stat'>): Reply<'stat'> {
    return {
      answer: 'stat',
      facts: withWalker((walker) => paths.map((path) => this.inspector.describe(walker, path))),
    };
  }

  /** @throws file system errors and FallbackError. */
  list({ path, from }: Request<'list'>, node: string): Reply<'list'> {
    return withWalker((walker) => {
      const { zone, secret, error } = this.inspector.look(walker, path);
      if (error !== undefined) return { answer: 'list', names: [], error };
      if (closedZones.has(zone)) throw new FallbackError({ kind: 'read', path, detail: 'folder', ...secret });
      try {
        const page = this.#listPage(walker, path, from, `${node}\0${path}`);
        if (!this.#isSoftware(walker, path, zone)) this.log.add(node, path);
        return page;
      } catch (thrown) {
        if (!pathErrors.has(getCode(thrown))) throw thrown;
        return { answer: 'list', names: [], error: getCode(thrown) };
      }
    });
  }

  read({ extents, mayCompress }: Request<'read'>, node: string): Reply<'read'> {
    let bytes = 0;
    const answers = withWalker((walker) =>
      extents.map((extent): Reply<'read'>['extents'][number] => {
        try {
          const content = this.#readExtent(walker, extent, fileMessageBytes - bytes, node);
          if (typeof content === 'string') return { error: content };
          bytes += content.length;
          return mayCompress === true ? compress(content) : { content };
        } catch (error) {
          return getCode(error) === 'EACCES' ? { error: 'EACCES' } : { refusal: toFallbackReason(error, extent.path) };
        }
      }),
    );
    return { answer: 'read', extents: answers };
  }

  /** Returns the facts of the paths, and as many whole inputs as fit into one extent. Omits what fails or is refused. */
  readGuesses({ paths, inputs }: Request<'begin'>, node: string): Pick<Reply<'begin'>, 'facts' | 'extents'> {
    const facts = tryOr(() => this.stat({ ask: 'stat', paths }).facts, []);
    const wanted = new Set(inputs);
    let spareBytes = fileExtentBytes;
    const files = facts.flatMap(({ zone, entry }, at) => {
      const isInput = wanted.has(paths[at]!) && (zone === 'work' || zone === 'readable') && entry?.kind === 'file';
      if (!isInput || entry.bytes === 0 || entry.bytes > spareBytes) return [];
      spareBytes -= entry.bytes;
      return { path: paths[at]!, version: entry.version, extent: 0 };
    });
    const { extents } = this.read({ ask: 'read', extents: files }, node);
    return {
      facts,
      extents: extents.flatMap(({ content }, at) => (content ? { path: files[at]!.path, content } : [])),
    };
  }

  /** Bytecode belongs to the folder of its source. */
  #isSoftware(walker: Walker, path: string, zone: Zone): boolean {
    const [owner = path] = path.split(/\/__pycache__(?:\/|$)/, 1);
    return (owner === path ? zone : this.inspector.look(walker, owner).zone) === 'software';
  }

  #listPage(walker: Walker, path: string, from: number, key: string): Reply<'list'> {
    const all = (from > 0 ? this.#listings.get(key) : undefined) ?? listNames(walker, path);
    const next = from + fileMessagePaths;
    const names = all
      .slice(from, next)
      .map((name) => ({ name, facts: this.inspector.describe(walker, join(path, name)) }))
      .filter(({ facts }) => facts.error !== 'ENOENT');
    this.#listings.delete(key);
    if (next >= all.length) return { answer: 'list', names };
    this.#listings.set(key, all);
    return { answer: 'list', names, next };
  }

  /** Returns the size of a version (bytes), or undefined if the file no longer has it. */
  #findSize(version: string, stats: BigIntStats): number | undefined {
    return this.inspector.toVersion(stats) === version ? Number(stats.size) : this.snapshots.findSize(version, stats);
  }

  /** Returns the content of an extent, or the name of an error. */
  #readExtent(
    walker: Walker,
    { path, version, extent }: Request<'read'>['extents'][number],
    bytesMax: number,
    node: string,
  ): Buffer | string {
    const { zone, secret, stats } = this.inspector.look(walker, path, true);
    if (closedZones.has(zone)) throw new FallbackError({ kind: 'read', path, ...secret });
    if (stats !== undefined && holdsData(zone)) this.databases.check(walker, { path, stats, version });
    const size = stats && this.#findSize(version, stats);
    if (stats === undefined || size === undefined) {
      // Local items renew caches at any time, and a program computes a missing cache again.
      if (zone === 'cache') return 'ENOENT';
      throw new FallbackError({ kind: 'changed', path });
    }
    if (!stats.isFile()) throw fallBack('reads a pipe, a socket or a device', path);
    const start = Math.min(extent * fileExtentBytes, size);
    const bytes = Math.min(fileExtentBytes, size - start);
    if (bytes > bytesMax) return 'EMSGSIZE';
    if (!this.#isSoftware(walker, path, zone)) this.log.add(node, path);
    return walker.open(path, constants.O_RDONLY, (file) => {
      const content = Buffer.allocUnsafe(bytes);
      const isComplete = readSync(file, content, 0, bytes, start) === bytes;
      // This also proves that the inspected file was opened.
      if (isComplete && this.#findSize(version, fstatSync(file, { bigint: true })) === size) return content;
      throw new FallbackError({ kind: 'changed', path });
    });
  }
}

/** Beyond this number of entries, only the upper folders are recorded. So a node can neither fill the disk nor hide a read. */
const exactMax = 10_000;
const upperDepth = 3;
/** A folder stands for its files after this many of them. */
const filesMax = 3;

/** Records the places outside the software that each node reads, for `das job`. The project is one place. */
export class ReadLog {
  readonly #known = new Set<string>();
  readonly #counts = new Map<string, number>();

  constructor(private readonly rules: Pick<JobRules, 'grants' | 'places'>) {}

  /** Must be called before the node gets a file, or the listing of a folder. @throws file system errors. */
  add(node: string, path: string): void {
    if (this.#known.has(`${node}\0${path}`)) return;
    const folder = this.#findPlace(path);
    if (this.#known.has(`${node}\0${folder}`)) return;
    this.rules.grants.append('reads', [{ node, folder } satisfies FolderRead]);
    this.#known.add(`${node}\0${folder}`);
    this.#counts.set(dirname(folder), (this.#counts.get(dirname(folder)) ?? 0) + 1);
  }

  #findPlace(path: string): string {
    const { project, listed, home } = this.rules.places;
    const ancestors = listAncestors(path);
    const parent = dirname(path);
    const whole = ancestors.find((folder) => project.has(folder) || listed.has(folder));
    if (whole !== undefined || this.#known.size >= exactMax) return whole ?? ancestors.at(-1 - upperDepth) ?? path;
    return (this.#counts.get(parent) ?? 0) < filesMax || home.has(parent) ? path : parent;
  }
}
