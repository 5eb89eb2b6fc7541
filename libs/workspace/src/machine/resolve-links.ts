import { lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { decodeExactly, encodeExactly } from '@das/bundles';
import { listAncestors } from '../core/path-names.js';
import { tryRead } from './try-read.js';

/** Resolves the links in the part of an absolute path that exists. @throws file system errors. */
export function resolveLinks(path: string): string {
  const real = tryRead(() => realpathSync.native(encodeExactly(path), 'buffer'));
  return real === undefined ? join(resolveLinks(dirname(path)), basename(path)) : decodeExactly(real);
}

/** Returns whether a path is a folder, or a link to one. @throws file system errors. */
export const isFolder = (path: string): boolean =>
  tryRead(() => statSync(encodeExactly(path), { throwIfNoEntry: false }))?.isDirectory() === true;

/** A path without links. `typed` still has the link in the last name. A `free` path is missing in a folder that exists. */
interface Resolved {
  readonly path: string;
  readonly typed: string;
  readonly kind: 'file' | 'folder' | 'free' | undefined;
}

/** Linux follows at most this many links in a path. */
const linksMax = 40;

/** Resolves paths for grants. It follows no link that a node can have created or moved, because that would widen the node's grants. */
export class LinkResolver {
  readonly #folders = new Map<string, Resolved | undefined>();

  /** `since` is the time at which the first node got access (ms since 1970, by the clock of the file system). */
  constructor(private readonly since = Infinity) {}

  /** Returns undefined if a link does not count, or if the text is no path. @throws file system errors. */
  resolve(given: string, links = 0): Resolved | undefined {
    if (given === '/') return { path: given, typed: given, kind: 'folder' };
    if (links > linksMax || given.includes('\0') || given.length > 4_096) return undefined;
    const parent = dirname(given);
    if (!this.#folders.has(parent)) this.#folders.set(parent, this.resolve(parent, links));
    const folder = this.#folders.get(parent);
    if (folder === undefined) return undefined;
    const path = join(folder.path, basename(given));
    const stats = folder.kind === 'folder' ? readStats(path) : undefined;
    if (stats?.isSymbolicLink() === true) {
      const target = this.#readTarget(path);
      const found = target === undefined ? undefined : this.resolve(resolve(folder.path, target), links + 1);
      return found && { ...found, typed: path };
    }
    if (stats === undefined) return { path, typed: path, kind: folder.kind === 'folder' ? 'free' : undefined };
    return { path, typed: path, kind: stats.isDirectory() ? 'folder' : stats.isFile() ? 'file' : undefined };
  }

  /** A rename changes the `ctime` of a link. A target such as `../../x` also changes its meaning if a folder that it leaves is moved. */
  #readTarget(link: string): string | undefined {
    const bytes = tryRead(() => readlinkSync(encodeExactly(link), 'buffer'));
    const target = bytes && decodeExactly(bytes);
    const steps = target?.split('/').filter((name) => name === '..').length ?? 0;
    const isOld = (path: string): boolean => (readStats(path)?.ctimeMs ?? Infinity) < this.since;
    return listAncestors(link)
      .slice(0, steps + 1)
      .every(isOld)
      ? target
      : undefined;
  }
}

const readStats = (path: string) => tryRead(() => lstatSync(encodeExactly(path), { throwIfNoEntry: false }));
