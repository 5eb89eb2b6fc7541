import { lstatSync } from 'node:fs';
import { dirname } from 'node:path';
import { decodeExactly } from '@das/bundles';
import { getUserFolder } from '@das/platform/basics';
import { contains } from '../core/path-names.js';
import type { Proof } from '../core/proof.js';
import { readProject } from './find-software.js';
import { tryRead } from './read-stamps.js';
import { resolveLinks } from './resolve-links.js';

/** The arguments of `--files`. All paths are absolute. */
export interface NamedFiles {
  /** The files and folders that the person has named. A pattern counts as the folder before its first wildcard. */
  readonly named: readonly string[];
  /** The files of all arguments. */
  readonly files: readonly { readonly path: string | Buffer }[];
}

/**
 * Returns the paths that `--files` grants. Omits the plain files of the project, because a list can have a million. The home is never granted,
 * so a pattern in it grants only its matches. @throws file system errors.
 */
export function listFileGrants({ named, files }: NamedFiles, job: Pick<Proof, 'folder' | 'variables'>): string[] {
  const [project, home] = [readProject(job), resolveLinks(getUserFolder(job.variables))];
  const realFolders = new Map<string, string>();
  const isInProject = (path: string): boolean => {
    const folder = realFolders.get(dirname(path)) ?? resolveLinks(dirname(path));
    realFolders.set(dirname(path), folder);
    return project !== undefined && contains(project, folder);
  };
  return [...new Set(named)].flatMap((path) => {
    if (tryRead(() => lstatSync(path))?.isFile() === true) return isInProject(path) ? [] : [path];
    if (!contains(resolveLinks(path), home)) return [path];
    return files.map((file) => decodeExactly(Buffer.from(file.path))).filter((file) => contains(path, file));
  });
}
