/* Converts what a module needs to the files of a bundle. */
import { dirname, relative } from 'node:path';
import { type FoundFile, isOutside, mapPaced } from '@das/bundles';
import { type Env, getUserFolder } from '@das/platform/basics';
import type { ImportGraph } from './imports.js';
import { findPackageFiles } from './npm-packages.js';
import { checkPlugAndPlay } from './plug-and-play.js';
import { checkSentFiles, followLinks } from './private-files.js';

/** The files of a bundle, without its packages. */
export interface CodeFiles {
  /** The folder on this machine for which the top of the bundle stands. */
  readonly root: string;
  readonly files: readonly FoundFile[];
  /** The packages that the files import. */
  readonly packages: ImportGraph['packages'];
}

/**
 * Gives the modules their paths in a bundle. They keep their relative positions, so the root is the nearest folder that contains `folder`
 * and all of them. The paths of `included` are relative to `folder`. If the root is above it, these files appear twice: next to the modules,
 * and at the top, which a sandbox shows in its working directory.
 */
export function placeModules(graph: ImportGraph, folder: string, included: readonly FoundFile[]): CodeFiles {
  const needed = [...graph.modules, ...graph.configuration];
  const root = findCommonFolder(folder, needed);
  const placed = [...included.map(({ full }) => full), ...needed].map((full) => ({ path: relative(root, full), full }));
  return { root, files: [...included, ...placed], packages: graph.packages };
}

const findCommonFolder = (folder: string, paths: readonly string[]): string =>
  paths.some((path) => isOutside(relative(folder, path))) ? findCommonFolder(dirname(folder), paths) : folder;

interface Sending {
  readonly env: Env;
  /** The current folder, and the absolute paths that the user has named. */
  readonly named: readonly string[];
  /** The option that has selected the files. */
  readonly field: string;
}

/**
 * Returns all files of a bundle, including its packages.
 * @throws UsageError if a file may not be sent; InvalidBundleError; file system errors.
 */
export async function addPackageFiles(
  { root, files, packages }: CodeFiles,
  { env, named, field }: Sending,
): Promise<FoundFile[]> {
  const imports = await mapPaced(packages, ({ name, by }) => {
    checkPlugAndPlay(name, dirname(by));
    return { name, by: { path: relative(root, by), full: by } };
  });
  const packageFiles = await findPackageFiles(imports, { home: followLinks(getUserFolder(env)) });
  const sent = [...packageFiles, ...files];
  const search = { named, packages: new Set(packageFiles.map(({ full }) => full)) };
  await checkSentFiles(
    sent.map(({ full }) => full),
    env,
    field,
    search,
  );
  return sent;
}
