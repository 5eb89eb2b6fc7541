import { existsSync, lstatSync, readlinkSync } from 'node:fs';
import type { BindMount } from '../core/bwrap-args.js';
import { isInsideFolder } from '../core/job-folders.js';

/** Folders with programs and libraries on all supported systems. */
export const systemPaths = ['/usr', '/bin', '/sbin', '/lib', '/lib32', '/lib64', '/libx32'];

/** Returns the system's folders, and those folders of `more` that are outside of the system's folders. */
export function listSystemFolders(more: readonly string[]): BindMount[] {
  const system = systemPaths.filter((path) => existsSync(path)).map(toBindMount);
  const others = more.filter((path) => existsSync(path) && !systemPaths.some((folder) => isInsideFolder(path, folder)));
  return [...system, ...[...new Set(others)].sort().map((path) => ({ path }))];
}

function toBindMount(path: string): BindMount {
  return lstatSync(path).isSymbolicLink() ? { path, link: readlinkSync(path) } : { path };
}
