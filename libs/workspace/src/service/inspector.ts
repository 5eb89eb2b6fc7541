import { createHash } from 'node:crypto';
import { type BigIntStats, accessSync, constants, readSync, readlinkSync } from 'node:fs';
import { decodeExactly, encodeExactly } from '@das/bundles';
import type { FileEntry, PathFacts, Zone } from '@das/contracts';
import { decideAccess } from '../core/copies/zones.js';
import { type MachineRules, toInodeKey } from '../machine/read-path-rules.js';
import { readUser } from '../machine/read-user.js';
import { getCode } from './refusal.js';
import { type Finding, type Walker, pathErrors } from './walker.js';

/** Only this much of a file is searched for secrets (bytes). */
const headBytesMax = 128 * 1024;
/** A walk keeps one descriptor open for each name of a path. */
const namesMax = 128;

/** The state and the zone of a path. A hidden path has only its zone. */
export interface Inspection extends Omit<Finding, 'isPublic'> {
  readonly zone: Zone;
}

/** Returns the kind of a directory entry. */
export function getKind(stats: BigIntStats): FileEntry['kind'] {
  if (stats.isFile()) return 'file';
  if (stats.isDirectory()) return 'folder';
  return stats.isSymbolicLink() ? 'link' : 'other';
}

/** The rules compare texts, so a path must be the only text for its bytes. Lone surrogates could otherwise spell a hidden name. */
function isCanonical(path: string): boolean {
  const [first, ...names] = path.split('/');
  if (first !== '' || names.length === 0 || names.length > namesMax) return false;
  if (path !== '/' && names.some((name) => /^\.{0,2}$|\0/.test(name))) return false;
  return decodeExactly(encodeExactly(path)) === path;
}

/** Applies the rules to the disk. Every path of a request passes through {@link inspect}. Its methods throw file system errors. */
export class Inspector {
  readonly #uid = BigInt(readUser().uid);

  constructor(
    readonly rules: MachineRules,
    private readonly salt: string,
  ) {}

  /** `isContentUsed`: the caller will read or replace the content. */
  inspect(walker: Walker, path: string, isContentUsed = false): Inspection {
    if (!isCanonical(path)) return { zone: 'hidden' };
    const { isPublic, ...found } = walker.find(path);
    const { stats, freeIn } = found;
    const bytes = Number(stats?.size ?? 0);
    const { zone, isAbsent } = decideAccess(this.rules, path, {
      kind: stats && getKind(stats),
      bytes,
      freeIn,
      isPublic,
      isHiddenFile: stats !== undefined && stats.nlink > 1 && this.rules.hiddenInodes.has(toInodeKey(stats)),
      isContentUsed,
      readHead: () => readHead(walker, path, bytes),
    });
    if (zone === 'hidden') return { zone };
    return isAbsent ? { zone, error: 'ENOENT' } : { zone, ...found };
  }

  /** Returns the answer to `stat`. */
  describe(walker: Walker, path: string): PathFacts {
    const { zone, stats, error } = this.inspect(walker, path);
    if (stats === undefined) return error === undefined ? { zone } : { zone, error };
    const entry: FileEntry = {
      kind: getKind(stats),
      bytes: Math.min(Number(stats.size), Number.MAX_SAFE_INTEGER),
      mode: this.#readMode(walker, path, stats),
      modifiedNs: `${stats.mtimeNs}`,
      links: Number(stats.nlink),
      version: this.toVersion(stats),
    };
    if (entry.kind !== 'link') return { zone, entry };
    try {
      return { zone, entry: { ...entry, target: decodeExactly(readlinkSync(walker.locate(path), 'buffer')) } };
    } catch (thrown) {
      // The link was deleted or replaced in the meantime.
      if (!['ENOENT', 'EINVAL'].includes(getCode(thrown))) throw thrown;
      return this.describe(walker, path);
    }
  }

  /** Returns a digest that changes with a file. The salt keeps other users from naming the file in the cache of a node. */
  toVersion({ dev, ino, size, mtimeNs, ctimeNs }: BigIntStats): string {
    return createHash('sha256').update(`${this.salt} ${dev} ${ino} ${size} ${mtimeNs} ${ctimeNs}`).digest('hex');
  }

  /** Returns whether an entry belongs to the submitter. */
  isOwn({ uid }: BigIntStats): boolean {
    return uid === this.#uid;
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

function hasRight(address: Buffer, right: number): boolean {
  try {
    accessSync(address, right);
    return true;
  } catch {
    return false;
  }
}

/** A file that the submitter cannot read has no secret that the service could send. */
function readHead(walker: Walker, path: string, bytes: number): string {
  const head = Buffer.allocUnsafe(Math.min(bytes, headBytesMax));
  try {
    return walker.open(path, constants.O_RDONLY, (file) => head.toString('latin1', 0, readSync(file, head)));
  } catch (error) {
    if (!pathErrors.has(getCode(error))) throw error;
    return '';
  }
}
