import { hash } from 'node:crypto';
import { type BigIntStats, constants, readSync, readlinkSync } from 'node:fs';
import { hasRight } from '@das/platform/basics';
import { decodeExactly, encodeExactly } from '@das/bundles';
import type { FileEntry, PathFacts, Zone } from '@das/contracts/file-protocol';
import { secretBackupMark } from '@das/kernel';
import { searchedBytesMax } from '@das/private-files';
import { decideAccess, listJournalPaths, pageBytesMin, toDatabaseOfScratchFile } from '@das/path-rules';
import { readUser } from '@das/local-workspaces';
import type { JobRules } from './job-rules.js';
import { getCode } from './fallback.js';
import { type WalkResult, type Walker, pathErrors, withWalker } from './walker.js';

/** A walk keeps one descriptor open for each name of a path. */
const namesMax = 128;

/** The state and the zone of a path. A hidden path has only its zone. */
export type Inspection = Omit<WalkResult, 'barriers'> & Pick<PathFacts, 'zone' | 'secret'>;

/** Returns the kind of a directory entry. */
export function getKind(stats: BigIntStats): FileEntry['kind'] {
  if (stats.isFile()) return 'file';
  if (stats.isDirectory()) return 'folder';
  return stats.isSymbolicLink() ? 'link' : 'other';
}

/** Returns whether a file consists of whole pages, as every database does. */
export const mayBeDatabase = (stats: BigIntStats): boolean =>
  stats.isFile() && stats.size > 0n && stats.size % BigInt(pageBytesMin) === 0n;

/** Returns whether a journal with content lies next to a file. */
export const hasJournal = (walker: Walker, path: string): boolean =>
  listJournalPaths(path).some((journal) => (walker.find(journal).stats?.size ?? 0n) > 0n);

/** Returns whether a file is the index or the empty write-ahead log of a database next to it. */
export function isScratchFile(walker: Walker, path: string, stats: BigIntStats): boolean {
  const database = stats.isFile() ? toDatabaseOfScratchFile(path, Number(stats.size)) : undefined;
  const found = database === undefined ? undefined : walker.find(database).stats;
  return found !== undefined && mayBeDatabase(found);
}

/** Software does not change during a job, and programs rebuild a damaged cache. */
export const holdsData = (zone: Zone): boolean => zone !== 'software' && zone !== 'cache';

/** The rules compare texts, so a path must be the only text for its bytes. Lone surrogates could otherwise spell a hidden name. */
function isCanonical(path: string): boolean {
  if (!path.startsWith('/') || path.split('/').length > namesMax + 1) return false;
  if (path !== '/' && /\/\.{0,2}(\/|$)|\0/.test(path)) return false;
  return !/[\ud800-\udfff]/.test(path) || decodeExactly(encodeExactly(path)) === path;
}

/** Applies the rules to the disk. Every path of a request passes through {@link look}. Its methods throw file system errors. */
export class Inspector {
  readonly #uid = BigInt(readUser().uid);
  readonly #gid = BigInt(readUser().gid);

  constructor(
    private readonly rules: JobRules,
    private readonly salt: string,
    private readonly tokens: readonly string[],
  ) {}

  /** Must precede a change of these paths. A free name, such as one in /tmp, then stays work when it exists. */
  claim(paths: readonly string[]): void {
    withWalker((walker) => {
      for (const path of paths) {
        if (this.rules.staysWork(path)) continue;
        const { zone, freeIn } = this.look(walker, path);
        if (zone === 'work' && freeIn !== undefined) this.rules.claim(path, freeIn);
      }
    });
  }

  /** Must follow the change, also if it has failed. */
  release(paths: readonly string[]): void {
    withWalker((walker) => this.rules.release(paths, (path) => !walker.find(path).stats));
  }

  /** `isContentUsed`: the caller will read or replace the content. A listing would be slow if it searched each file for keys. */
  look(walker: Walker, path: string, isContentUsed = false, places = this.rules.places): Inspection {
    if (!isCanonical(path)) return { zone: 'hidden' };
    const { barriers, stats, error, freeIn } = walker.find(path);
    const bytes = Number(stats?.size ?? 0);
    const { isAbsent, zone, secret } = decideAccess(places, path, {
      closedAt: barriers.closedAt,
      ownerOnlyAt: barriers.ownerOnlyAt,
      kind: stats && getKind(stats),
      bytes,
      freeIn,
      tokens: this.tokens,
      isLinkedCredential: stats !== undefined && this.rules.isLinkedCredential(stats),
      readHead: isContentUsed ? () => tryReadHead(walker, path, bytes) : undefined,
    });
    if (zone === 'hidden') return { zone };
    if (isAbsent) return { zone, error: 'ENOENT' };
    // The hint for a private file must say whether it has a secret.
    if (zone === 'private' && !secret && !isContentUsed && stats?.isFile())
      return this.look(walker, path, true, places);
    return {
      zone: zone === 'software' && this.rules.isChanging(path) ? 'readable' : zone,
      secret,
      stats,
      error,
      freeIn,
    };
  }

  /** Returns the answer to `stat`. */
  describe(walker: Walker, path: string): PathFacts {
    const { zone, secret, stats, error } = this.look(walker, path);
    const access = { zone, ...(secret && { secret }) };
    if (stats === undefined) return error === undefined ? access : { ...access, error };
    const entry: FileEntry = {
      kind: getKind(stats),
      bytes: Math.min(Number(stats.size), Number.MAX_SAFE_INTEGER),
      mode: (Number(stats.mode) & 0o7000) | this.#readMode(walker, path, stats),
      modifiedNs: `${stats.mtimeNs}`,
      accessedNs: `${stats.atimeNs}`,
      changedNs: `${stats.ctimeNs}`,
      blocks: Number(stats.blocks),
      device: Number(stats.dev),
      group: Number(stats.gid),
      ...(!this.isOwn(stats) && { isForeign: true }),
      ...(stats.gid !== this.#gid && { hasForeignGroup: true }),
      links: Number(stats.nlink),
      version: holdsData(zone) ? this.#findDataVersion(walker, path, stats) : this.toVersion(stats),
    };
    if (entry.kind !== 'link') return { ...access, entry };
    try {
      return { ...access, entry: { ...entry, target: decodeExactly(readlinkSync(walker.locate(path), 'buffer')) } };
    } catch (thrown) {
      // The link was deleted or replaced in the meantime.
      if (!['ENOENT', 'EINVAL'].includes(getCode(thrown))) throw thrown;
      return this.describe(walker, path);
    }
  }

  /** Returns a digest that changes with a file. The salt keeps other users from naming the file in the cache of a node. */
  toVersion({ dev, ino, size, mtimeNs, ctimeNs }: BigIntStats): string {
    return hash('sha256', `${this.salt} ${dev} ${ino} ${size} ${mtimeNs} ${ctimeNs}`);
  }

  /** Returns whether an entry belongs to the submitter. */
  isOwn({ uid }: BigIntStats): boolean {
    return uid === this.#uid;
  }

  /**
   * A commit to a write-ahead log leaves the file of the database unchanged. So a database with a journal gets a version that no node has in
   * its cache. The node must then ask for the content, which `DatabaseGuard` refuses.
   */
  #findDataVersion(walker: Walker, path: string, stats: BigIntStats): string {
    const version = this.toVersion(stats);
    if (!mayBeDatabase(stats)) return version;
    // A program can have moved the journal into the database since `stats` was read.
    const later = hasJournal(walker, path) ? undefined : walker.find(path).stats;
    return later !== undefined && this.toVersion(later) === version ? version : hash('sha256', `${version} in use`);
  }

  /** Asks the kernel only for a right that depends on the groups of the submitter or on an ACL, because a denial is slow. */
  #readMode(walker: Walker, path: string, stats: BigIntStats): number {
    const mode = Number(stats.mode) & 0o777;
    if (this.isOwn(stats) || stats.isSymbolicLink()) return mode;
    const unclear = this.#uid === 0n ? 0o7 : ((mode >> 3) ^ mode) & 0o7;
    const granted = [constants.R_OK, constants.W_OK, constants.X_OK].filter((right) =>
      (unclear & right) === 0 ? (mode & right) !== 0 : hasRight(walker.locate(path), right),
    );
    return granted.reduce((all, right) => all | (right << 6), mode & 0o77);
  }
}

/** One zero byte suffices to show that a file is no text. Only the first bytes of such a file count. */
const toText = (head: Buffer): string =>
  head.includes(0) ? `${head.toString('latin1', 0, secretBackupMark.length)}\0` : head.toString('latin1');

/** A file that the submitter cannot read has no secret that the service could send. */
function tryReadHead(walker: Walker, path: string, bytes: number): string {
  // Each extent of a large file causes a search, so only its first page counts.
  const head = Buffer.allocUnsafe(bytes > searchedBytesMax ? 4_096 : bytes);
  try {
    return readQuietly((flags) => walker.open(path, flags, (file) => toText(head.subarray(0, readSync(file, head)))));
  } catch (error) {
    if (!pathErrors.has(getCode(error))) throw error;
    return '';
  }
}

/** Calls `open` with flags that keep the access time, which `find -atime` uses. Only the owner of a file may use them. */
function readQuietly<T>(open: (flags: number) => T): T {
  try {
    return open(constants.O_RDONLY | constants.O_NOATIME);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') throw error;
    return open(constants.O_RDONLY);
  }
}
