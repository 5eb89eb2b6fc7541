import { existsSync, readFileSync } from 'node:fs';
import { readFile, readdir, realpath } from 'node:fs/promises';
import { dirname, join, posix, relative } from 'node:path';
import { type FoundFile, InvalidBundleError, isOutside, mapPaced } from '@das/bundles';
import { limits } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { listPackageFiles } from './package-files.js';

/** A package, and the file that imports it. */
export interface PackageImport {
  readonly name: string;
  readonly by: FoundFile;
}

/** The context of a search for the files of packages. */
interface PackageSearch {
  /** The real path of the user's folder. */
  readonly home: string;
}

/** The packages of a bundle: the real folder on disk for each path in the bundle. */
type Layout = Map<string, string>;

/** Returns whether a package is installed on this machine, where a file in `folder` finds it. */
export const isInstalled = (name: string, folder: string): boolean => listCandidates(folder, name).some(isPackage);

/**
 * Returns the files of imported packages, with their dependencies. A package that is not installed is omitted, because it can be optional.
 * Otherwise the worker reports it.
 * @throws InvalidBundleError; UsageError; file system errors.
 */
export async function findPackageFiles(
  imports: readonly PackageImport[],
  { home }: PackageSearch,
): Promise<FoundFile[]> {
  const layout = await placeImports(imports);
  const found: FoundFile[] = [];
  const findGenerated = createGeneratedFinder();
  // The loop also visits the packages that it adds.
  for (const [path, real] of layout) {
    if (!isOutside(relative(real, home)))
      throw new InvalidBundleError(
        `${path} leads to ${real}, but your whole home folder is never sent`,
        'a package with a folder of its own',
      );
    const isGenerated = posix.basename(path).startsWith('.');
    for (const name of isGenerated ? [] : await listDependencies(real)) await placeDependency(layout, name, path, real);
    const sent = await listPackageFiles(real);
    for (const name of isGenerated ? [] : await findGenerated(real, sent))
      layout.set(`${findHolder(path)}/${name}`, await realpath(join(findHolder(real), name)));
    for (const file of sent) found.push({ path: `${path}/${file}`, full: `${real}/${file}` });
  }
  return found;
}

/** Returns the folder `node_modules` that contains a package. */
const findHolder = (path: string): string => path.slice(0, path.lastIndexOf('node_modules/') + 'node_modules'.length);

/** Package managers and build tools keep their own data in these folders. */
const toolPattern = /^\.(bin|cache|pnpm|store|deno|bun|ignored|tmp|vite.*)$/;

/**
 * Returns a function that finds the hidden folders next to an installed package from which it imports, such as `.prisma`. A generator
 * writes them, so no `package.json` names them.
 */
function createGeneratedFinder(): (real: string, files: readonly string[]) => Promise<string[]> {
  const hidden = new Map<string, string[]>();
  return async (real, files) => {
    if (!real.includes('/node_modules/')) return [];
    const holder = findHolder(real);
    if (!hidden.has(holder)) {
      const folders = (await readdir(holder, { withFileTypes: true })).filter((entry) => entry.isDirectory());
      hidden.set(
        holder,
        folders.map(({ name }) => name).filter((name) => name.startsWith('.') && !toolPattern.test(name)),
      );
    }
    const names = hidden.get(holder)!;
    const entries = names.length === 0 ? [] : files.filter((file) => /^[^/]+\.[cm]?js$/.test(file));
    const found = await mapPaced(entries, (file) => {
      const text = readFileSync(join(real, file), 'latin1');
      return names.filter((name) => ["'", '"'].some((quote) => text.includes(`${quote}${name}/`)));
    });
    return [...new Set(found.flat())];
  };
}

/** A package in a folder of the bundle keeps its path. A package from a folder above the bundle is placed at its top level. */
async function placeImports(imports: readonly PackageImport[]): Promise<Layout> {
  const layout: Layout = new Map();
  for (const { name, by } of imports) {
    const onDisk = listCandidates(dirname(by.full), name);
    const level = onDisk.findIndex(isPackage);
    const folder = onDisk[level];
    const path = listCandidates(posix.dirname(by.path), name)[level] ?? `node_modules/${name}`;
    if (folder !== undefined) layout.set(path, await realpath(folder));
  }
  return layout;
}

/**
 * Places a dependency at the top level, or inside the package that needs it if another version is in the way. A bundle has no links, so the
 * layout on disk cannot be copied: pnpm and workspaces link their packages.
 */
async function placeDependency(layout: Layout, name: string, parent: string, parentOnDisk: string): Promise<void> {
  const folder = listCandidates(parentOnDisk, name).find(isPackage);
  if (folder === undefined) return;
  const real = await realpath(folder);
  const visible = listCandidates(parent, name).find((path) => layout.has(path));
  if (visible !== undefined && layout.get(visible) === real) return;
  const path = visible === undefined ? `node_modules/${name}` : `${parent}/node_modules/${name}`;
  if (path.length > limits.bundlePathChars)
    throw new InvalidBundleError(
      `the versions of the package ${name} are nested too deeply`,
      'fewer versions; run npm dedupe',
    );
  layout.set(path, real);
}

/** Returns the paths at which Node.js looks for a package, the nearest first. */
function listCandidates(folder: string, name: string): string[] {
  const above = dirname(folder) === folder ? [] : listCandidates(dirname(folder), name);
  return [join(folder, 'node_modules', name), ...above];
}

const isPackage = (folder: string): boolean => existsSync(join(folder, 'package.json'));

async function listDependencies(folder: string): Promise<string[]> {
  const path = join(folder, 'package.json');
  try {
    const json = JSON.parse((await readFile(path, 'utf8')).trim()) as Record<string, object | undefined>;
    return Object.keys({ ...json['dependencies'], ...json['optionalDependencies'], ...json['peerDependencies'] });
  } catch (thrown) {
    throw new InvalidBundleError(
      `${path} cannot be read: ${getErrorMessage(thrown)}`,
      'intact packages; run npm install',
    );
  }
}
