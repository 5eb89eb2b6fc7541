import { lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { decodeExactly, encodeExactly } from '@das/bundles';
import { contains } from '@das/kernel';
import { tryRead } from './try-read.js';

/** Resolves the links in the part of an absolute path that exists. @throws file system errors. */
export function resolveLinks(path: string): string {
  const real = tryRead(() => realpathSync.native(encodeExactly(path), 'buffer'));
  return real === undefined ? join(resolveLinks(dirname(path)), basename(path)) : decodeExactly(real);
}

/** A path without links in its folders. `missing` is its outermost part that does not exist. */
interface Resolved {
  readonly path: string;
  readonly kind?: 'file' | 'folder' | undefined;
  readonly missing?: string;
}

/** Linux follows at most this many links in a path. */
const linksMax = 40;

/** Resolves paths for grants. It follows no link in the project, which can come from a stranger. */
export class LinkResolver {
  readonly #folders = new Map<string, Resolved | undefined>();

  constructor(private readonly project: string | undefined) {}

  /** Returns undefined if a link does not count, or if the text is no path. @throws file system errors. */
  resolve(text: string, followsLast = true, links = 0): Resolved | undefined {
    const given = resolve(text);
    if (given === '/') return { path: given, kind: 'folder' };
    if (links > linksMax || given.includes('\0') || given.length > 4_096) return undefined;
    const parent = dirname(given);
    if (!this.#folders.has(parent)) this.#folders.set(parent, this.resolve(parent, true, links));
    const folder = this.#folders.get(parent);
    if (folder === undefined) return undefined;
    const path = join(folder.path, basename(given));
    const stats = tryRead(() => lstatSync(encodeExactly(path), { throwIfNoEntry: false }));
    if (stats === undefined) return { path, missing: folder.missing ?? path };
    if (!stats.isSymbolicLink() || !followsLast) return { path, kind: stats.isDirectory() ? 'folder' : 'file' };
    if (this.project !== undefined && contains(this.project, path)) return undefined;
    const target = tryRead(() => readlinkSync(encodeExactly(path), 'buffer'));
    return target && this.resolve(resolve(folder.path, decodeExactly(target)), true, links + 1);
  }
}
