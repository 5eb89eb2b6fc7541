import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { decodeExactly, encodeExactly } from '@das/bundles';
import { tryRead } from './read-stamps.js';

/** Resolves the links in the part of an absolute path that exists. @throws file system errors. */
export function resolveLinks(path: string): string {
  const real = tryRead(() => realpathSync.native(encodeExactly(path), 'buffer'));
  return real === undefined ? join(resolveLinks(dirname(path)), basename(path)) : decodeExactly(real);
}

/** Returns whether a path is a folder, or a link to one. @throws file system errors. */
export const isFolder = (path: string): boolean =>
  tryRead(() => statSync(encodeExactly(path), { throwIfNoEntry: false }))?.isDirectory() === true;
