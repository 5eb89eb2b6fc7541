import { type Stats, lstatSync, readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isHiddenEntry, isSecretName, isSecretSetting } from '@das/kernel';
import type { BindMount } from '../core/bwrap-args.js';

/** Indexes that distributions generate from the packages in /usr. */
const generated = ['/var/cache/fontconfig', ...['ghostscript', 'texmf', 'aspell'].map((name) => `/var/lib/${name}`)];
/** Files for name resolution. They are often links to /run, so the sandbox shows their targets. */
const networkSettings = ['/etc/resolv.conf', '/etc/hosts'];

let scanned: readonly BindMount[] | undefined;

/** Returns the settings of the machine that scripts may read. Some of the paths may not exist. Only the first call reads /etc. */
export function listSystemSettings(network: boolean): BindMount[] {
  scanned ??= listPublicSettings('/etc');
  return [...scanned, ...[...generated, ...(network ? networkSettings : [])].map((path) => ({ path }))];
}

/**
 * Returns the parts of a folder like /etc that belong to its owner, that every user may read, and that contain no known secret. A
 * subfolder without hidden content is one entry.
 */
export function listPublicSettings(root: string): BindMount[] {
  const { uid } = lstatSync(root);
  return readdirSync(root).flatMap((name) => (isHiddenEntry(name) ? [] : listPublic(join(root, name), uid)));
}

function listPublic(path: string, owner: number): BindMount[] {
  try {
    const stats = lstatSync(path);
    // A link gives no access to its target.
    if (stats.isSymbolicLink()) return [{ path, link: readlinkSync(path) }];
    if (stats.uid !== owner || !isForAll(stats) || isSecretName(basename(path))) return [];
    if (stats.isDirectory()) return listFolder(path, owner);
    if (!stats.isFile()) return [];
    return isSecretSetting(basename(path), stats.size, () => readFileSync(path, 'latin1')) ? [] : [{ path }];
  } catch {
    // The entry was deleted in the meantime, or this process cannot read it.
    return [];
  }
}

function listFolder(path: string, owner: number): BindMount[] {
  const children = readdirSync(path).map((name) => join(path, name));
  const shown = children.flatMap((child) => listPublic(child, owner));
  const isComplete = shown.length === children.length && shown.every((one, index) => one.path === children[index]);
  return isComplete ? [{ path }] : shown;
}

function isForAll(stats: Stats): boolean {
  const needed = stats.isDirectory() ? 0o005 : 0o004;
  return (stats.mode & needed) === needed;
}
