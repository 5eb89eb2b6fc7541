import { existsSync } from 'node:fs';
import { readFile, realpath } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { dirname, join, posix, relative } from 'node:path';
import { type FoundFile, InvalidBundleError, defaultRules, isOutside } from '@das/bundles';
import { detectLanguage, limits } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { glob } from 'tinyglobby';

/** The packages of a bundle: the real folder on disk for each path in the bundle. */
type Layout = Map<string, string>;

/** Dependencies are placed separately. A linked package is a project, so it can contain the hidden files that the default rules exclude. */
const ignore = [
  'node_modules/**',
  ...defaultRules.filter((name) => name.startsWith('.')).map((name) => `**/${name}/**`),
];

/** Returns whether a script imports a package that is installed on this machine. @throws file system errors. */
export const importsPackages = async (script: FoundFile): Promise<boolean> => (await placeImports(script, [])).size > 0;

/**
 * Returns the files of the packages that a script imports, with their dependencies. `files` are the other files of its bundle. A package
 * that is not installed is omitted, because it can be optional. Otherwise the worker reports it. `home` is the real path of the user's folder.
 * @throws InvalidBundleError; file system errors.
 */
export async function findPackageFiles(
  script: FoundFile,
  files: readonly FoundFile[],
  home: string,
): Promise<FoundFile[]> {
  const layout = await placeImports(script, files);
  const found: FoundFile[] = [];
  // The loop also visits the packages that it adds.
  for (const [path, real] of layout) {
    if (!isOutside(relative(real, home)))
      throw new InvalidBundleError(
        `${path} leads to ${real}, but your whole home folder is never sent`,
        'a package with a folder of its own',
      );
    for (const name of await listDependencies(real)) await placeDependency(layout, name, path, real);
    for (const file of await glob('**', { cwd: real, dot: true, followSymbolicLinks: false, ignore }))
      found.push({ path: `${path}/${file}`, full: join(real, file) });
  }
  return found;
}

/** A package in a folder of the bundle keeps its path. A package from a folder above the bundle is placed at its top level. */
async function placeImports(script: FoundFile, files: readonly FoundFile[]): Promise<Layout> {
  const layout: Layout = new Map();
  for (const { name, by } of await findImports(script, files)) {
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

/*
 * A pattern finds the imports, because a parser would need to know every syntax of TypeScript. A wrong match is harmless: at most, it sends
 * an installed package that the script does not need.
 */
const importPattern = /\b(?:from|import|(?:import|require|resolve)\s*\()\s*['"`]([^'"`\s]+)['"`]/g;
/** Lines of comments, and imports that disappear with the types. */
const skippedPattern = /^[ \t]*(?:\/\/|\* ).*|\b(?:import|export)\s+type\s[\w\s{},*$]+['"][^'"]+['"]/gm;
const packagePattern = /^(?:@[\w~-][\w.~-]*\/)?[\w~-][\w.~-]*(?=\/|$)/;
/** The worker tries these endings for the path of a relative import. */
const endings = ['', '.ts', '.mts', '.cts', '.js', '.mjs', '.cjs', '/index.ts', '/index.js'];

/** A package, and the file that imports it. */
export interface PackageImport {
  readonly name: string;
  readonly by: FoundFile;
}

/** Returns the packages that a script imports, directly or through its modules among `files`. @throws file system errors. */
async function findImports(script: FoundFile, files: readonly FoundFile[]): Promise<PackageImport[]> {
  const modules = new Map(
    files.filter(({ path }) => detectLanguage(path) === 'javascript').map((file) => [file.path, file]),
  );
  const imports: PackageImport[] = [];
  const reached = new Set([script]);
  for (const by of reached) {
    const text = (await readFile(by.full, 'utf8')).replace(skippedPattern, '');
    for (const [, specifier = ''] of text.matchAll(importPattern)) {
      const name = packagePattern.exec(specifier)?.[0];
      const module = specifier.startsWith('.') ? findModule(modules, posix.join(by.path, '..', specifier)) : undefined;
      if (module !== undefined) reached.add(module);
      if (name !== undefined && name !== 'das' && !isBuiltin(specifier)) imports.push({ name, by });
    }
  }
  return imports;
}

function findModule(modules: ReadonlyMap<string, FoundFile>, path: string): FoundFile | undefined {
  const candidates = [...endings.map((ending) => posix.normalize(path + ending)), path.replace(/js$/, 'ts')];
  return candidates.map((candidate) => modules.get(candidate)).find((file) => file !== undefined);
}
