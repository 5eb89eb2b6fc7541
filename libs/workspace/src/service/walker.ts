import { type BigIntStats, closeSync, constants, fstatSync, lstatSync, openSync } from 'node:fs';
import { encodeExactly } from '@das/bundles';
import { toDescriptorPath } from '@das/kernel';
import type { PathTraits } from '../core/copies/zones.js';
import { getName, getParent, listNamesBelow } from '../core/path-names.js';
import { RefusalError, getCode } from './refusal.js';

/** O_PATH, which Node.js does not export. It needs no right to read the folder. */
const onlyPath = 0o10_000_000;
const folderFlags = onlyPath | constants.O_DIRECTORY | constants.O_NOFOLLOW;
/** With these flags, `open` follows no link, and does not wait for a pipe that has replaced a file. */
const safeFlags = constants.O_NOFOLLOW | constants.O_NONBLOCK | constants.O_NOCTTY;
/** A program on this machine would get these errors too. All others are failures of the service. */
export const pathErrors: ReadonlySet<string> = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ENAMETOOLONG']);

/** The parts of a path whose modes keep out other accounts. */
export type Barriers = Pick<PathTraits, 'closedAt' | 'ownerOnlyAt'>;

interface OpenFolder {
  readonly name: string;
  readonly descriptor: number;
  readonly barriers: Barriers;
}

/** The result of a walk. It has either `stats` or `error`. */
export interface Finding {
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
 * a link later. Node.js lacks `openat`, but /proc/self/fd has the same effect. The folders of the last path stay open for the next one.
 */
export class Walker {
  readonly #folders: OpenFolder[] = [];
  /** The folder that is open last, if the walk has reached it. */
  #entered: string | undefined;

  /** Returns an address of a folder, which is valid until the next call. @throws file system errors; ENOTDIR for a link. */
  enter(folder: string): string {
    if (folder === this.#entered) return this.#address;
    this.#entered = undefined;
    const names = ['/', ...listNamesBelow('/', folder)];
    const firstOther = this.#folders.findIndex(({ name }, at) => name !== names[at]);
    if (firstOther >= 0) this.#leave(firstOther);
    for (const name of names.slice(this.#folders.length)) {
      const descriptor = openSync(name === '/' ? name : encodeExactly(`${this.#address}/${name}`), folderFlags);
      const path = `/${names.slice(1, this.#folders.length + 1).join('/')}`;
      const barriers = addBarriers(this.#barriers, path, fstatSync(descriptor).mode, 0o1);
      this.#folders.push({ name, descriptor, barriers });
    }
    this.#entered = folder;
    return this.#address;
  }

  /** Like {@link enter}, for any path. The caller must not follow a link in the last name. */
  locate(path: string): Buffer {
    return encodeExactly(`${this.enter(getParent(path))}/${getName(path) || '.'}`);
  }

  /** @throws file system errors other than {@link pathErrors}. */
  find(path: string): Finding {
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

  /** Runs `use` with a descriptor of a regular file. @throws file system errors, and RefusalError if the path is something else. */
  open<T>(path: string, flags: number, use: (descriptor: number) => T): T {
    const descriptor = openSync(this.locate(path), flags | safeFlags, 0o600);
    try {
      if (!fstatSync(descriptor).isFile()) throw new RefusalError({ kind: 'changed', path });
      return use(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  /** Closes all folders. The walker remains usable. */
  close(): void {
    this.#leave(0);
    this.#entered = undefined;
  }

  get #address(): string {
    return toDescriptorPath(this.#folders.at(-1)?.descriptor ?? -1);
  }

  get #barriers(): Barriers {
    return this.#folders.at(-1)?.barriers ?? {};
  }

  #describeError(error: string): Finding {
    const reached = `/${this.#folders
      .slice(1)
      .map(({ name }) => name)
      .join('/')}`;
    return { error, freeIn: error === 'ENOENT' ? reached : undefined, barriers: this.#barriers };
  }

  #leave(depth: number): void {
    for (const { descriptor } of this.#folders.splice(depth)) closeSync(descriptor);
  }
}

/** Runs a synchronous function with a walker of its own. */
export function withWalker<T>(use: (walker: Walker) => T): T {
  const walker = new Walker();
  try {
    return use(walker);
  } finally {
    walker.close();
  }
}
