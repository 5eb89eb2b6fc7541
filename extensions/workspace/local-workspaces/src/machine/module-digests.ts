/* Recognizes an edit of the modules that the code of a job imports (ADR 26). Times would also change with a checkout or a build. */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { sha256 } from '@das/bundles';
import { tryOr } from '@das/kernel';
import type { LocalJobRecord } from '../core/manifest.js';

/** The digest of a file that cannot be read is empty. */
export const hashModule = (path: string): string => tryOr(() => sha256(readFileSync(path)), '');

/** Returns the modules of a job that have another content now, relative to its folder. `known` has present digests, and gets further ones. */
export const listEditedModules = (
  { folder, modules = {} }: Pick<LocalJobRecord, 'folder' | 'modules'>,
  known = new Map<string, string>(),
): string[] =>
  Object.entries(modules)
    .filter(([path, digest]) => known.getOrInsertComputed(path, hashModule) !== digest)
    .map(([path]) => relative(folder, path));
