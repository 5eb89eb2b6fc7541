import { type BigIntStats, type Stats, closeSync, constants, fstatSync, lstatSync, openSync } from 'node:fs';
import { encodeExactly } from '@das/bundles';
import { toDescriptorPath, getName, getParent } from '@das/kernel';
import { type PathTraits, FallbackError } from '@das/path-rules';
import { getCode } from './fallback.js';

/** O_PATH, which Node.js does not export. It needs no right to read the folder. */
const onlyPath = 0o10_000_000;
const folderFlags = onlyPath | constants.O_DIRECTORY | constants.O_NOFOLLOW;
/** With these flags, `open` follows no link, and does not wait for a pipe that has replaced a file. */
const safeFlags = constants.O_NOFOLLOW | constants.O_NONBLOCK | constants.O_NOCTTY;
/** A program on this machine would get these errors too. All others are failures of the service. */
export const pathErrors: ReadonlySet<string> = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ENAMETOOLONG']);

/** Beyond this number of open folders, a walker begins again at the root. */
const openFoldersMax = 128;

/** The parts of a path whose modes keep out other accounts. */
export type Barriers = Pick<PathTraits, 'closedAt' | 'ownerOnlyAt'>;

interface OpenFolder {
  readonly path: string;
  readonly descriptor: number;
  readonly barriers: Barriers;
}

/** The result of a walk. It has either `stats` or `error`. */
export interface WalkResult {
  readonly stats?: BigIntStats | undefined;
  readonly error?: string | undefined;
  /** For a missing path: the innermost folder above it that exists. */
  readonly freeIn?: string | undefined;
  readonly barriers: Barriers;
}

/** `needed` are the rights that a reader needs for this part of the path, as the bits of other accounts. */
const addBarriers = (outer: Barriers, path: string, mode: number, needed: number): Barriers =>
  (mode & needed) === needed
    ? outer
    : { closedAt: path, ownerOnlyAt: ((mode >> 3) & needed) === needed ? outer.ownerOnlyAt : path };

/**
 * Opens a path name by name, and follows no link. So a path always means the place for which the rules have decided, also if a folder becomes
 * a link later. Node.js lacks `openat`, but /proc/self/fd has the same effect. The folders stay open for the next paths.
 */
export class Walker {
  readonly #folders = new Map<string, OpenFolder>();
  /** The innermost folder that the last walk has reached. */
  #reached: OpenFolder | undefined;

  /** Returns an address of a folder, which is valid until the next call. @throws file system errors; ENOTDIR for a link. */
  enter(folder: string): string {
    if (this.#folders.size > openFoldersMax && !this.#folders.has(folder)) this.close();
    return this.#reach(folder);
  }

  /** Like {@link enter}, for any path. The caller must not follow a link in the last name. */
  locate(path: string): Buffer {
    return encodeExactly(`${this.enter(getParent(path))}/${getName(path) || '.'}`);
  }

  /** @throws file system errors other than {@link pathErrors}. */
  find(path: string): WalkResult {
    try {
      const stats = lstatSync(this.locate(path), { bigint: true, throwIfNoEntry: false });
      return stats === undefined
        ? this.#describeError('ENOENT')
        : { stats, barriers: addBarriers(this.#barriers, path, Number(stats.mode), stats.isDirectory() ? 0o5 : 0o4) };
    } catch (error) {
      if (!pathErrors.has(getCode(error))) throw error;
      return this.#describeError(getCode(error));
    }
  }

  /** Returns a descriptor of a regular file. @throws file system errors, and FallbackError if the path is something else. */
  openFile(path: string, flags: number): number {
    const descriptor = openSync(this.locate(path), flags | safeFlags, 0o600);
    if (readStatsOrClose(descriptor).isFile()) return descriptor;
    closeSync(descriptor);
    throw new FallbackError({ kind: 'changed', path });
  }

  /** Runs `use` with the descriptor of {@link openFile}. */
  open<T>(path: string, flags: number, use: (descriptor: number) => T): T {
    const descriptor = this.openFile(path, flags);
    try {
      return use(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  /** Closes all folders. The walker remains usable. */
  close(): void {
    for (const { descriptor } of this.#folders.values()) closeSync(descriptor);
    this.#folders.clear();
    this.#reached = undefined;
  }

  get #barriers(): Barriers {
    return this.#reached?.barriers ?? {};
  }

  #reach(path: string): string {
    this.#reached = this.#folders.get(path) ?? this.#openFolder(path);
    return toDescriptorPath(this.#reached.descriptor);
  }

  #openFolder(path: string): OpenFolder {
    const address = path === '/' ? path : encodeExactly(`${this.#reach(getParent(path))}/${getName(path)}`);
    const descriptor = openSync(address, folderFlags);
    const barriers = addBarriers(this.#barriers, path, readStatsOrClose(descriptor).mode, 0o1);
    const folder = { path, descriptor, barriers };
    this.#folders.set(path, folder);
    return folder;
  }

  #describeError(error: string): WalkResult {
    return { error, freeIn: error === 'ENOENT' ? this.#reached?.path : undefined, barriers: this.#barriers };
  }
}

function readStatsOrClose(descriptor: number): Stats {
  try {
    return fstatSync(descriptor);
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
}

let current: Walker | undefined;

/**
 * Runs a synchronous function with a walker, which nested calls share. No folder stays open afterwards: the person could move it to a private
 * place, or change its mode, and a later request would not notice.
 */
export function withWalker<T>(use: (walker: Walker) => T): T {
  if (current !== undefined) return use(current);
  const walker = (current = new Walker());
  try {
    return use(walker);
  } finally {
    current = undefined;
    walker.close();
  }
}
