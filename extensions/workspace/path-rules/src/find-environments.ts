import { type Dirent, existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { hasTrait } from '@das/contracts';
import {
  parsePlaces,
  searchPathVariables,
  softwarePlaces,
  findSystemFolder,
  locateInHome,
  tryRead,
} from '@das/private-files';
import { contains, listAncestors } from '@das/kernel';
import type { WorkspaceManifest } from '@das/local-workspaces';
import { askPythons } from './find-software.js';

/** An installer has made the whole folder that has one of these. */
const markers = parsePlaces(
  'conda-meta pyvenv.cfg lib/jrt-fs.jar pkg/tool tlpkg Cellar nvvm libexec/{pyenv,rbenv} update-hashes',
);
/** `make install` leaves these in a prefix. A person can keep other things there, so only its usual folders are software. */
const prefixMarkers = parsePlaces('lib/{pkgconfig,cmake,node_modules,perl5} lib64/{pkgconfig,cmake} share/man');
const prefixFolders = parsePlaces('bin sbin lib lib64 libexec include share etc');
/** The search in a project reaches `.pixi/envs/default`, and stays short in a project with much data. */
const search = { depthMax: 3, foldersMax: 2_000 };

const listEntries = (folder: string): Dirent[] => tryRead(() => readdirSync(folder, { withFileTypes: true })) ?? [];
const hasAny = (folder: string, names: readonly string[]): boolean =>
  names.some((name) => existsSync(join(folder, name)));
const isEnvironment = (folder: string): boolean =>
  folder.endsWith('/node_modules') || hasAny(folder, markers.slice(0, 2));
const isInstallation = (folder: string): boolean =>
  /\/(node_modules|(site|dist)-packages)$/.test(folder) || hasAny(folder, markers);
/** TeX Live has its programs in a folder such as `bin/x86_64-linux`. */
const findPrefix = (path: string): string[] =>
  /^(.+)\/(?:s?bin|shims|condabin)(?:\/[^/]+){0,2}$/.exec(path)?.slice(1) ?? [];
const readMode = (path: string): number => tryRead(() => statSync(path))?.mode ?? 0;
const isOwnerOnly = (path: string): boolean => (readMode(path) & 0o44) === 0;

interface Search {
  readonly words: readonly string[];
  /** The project. */
  readonly root: string | undefined;
  /** Resolves links, and omits the paths that lead through one of the project. */
  readonly follow: (paths: readonly string[]) => string[];
  readonly isNarrow: (path: string) => boolean;
}

/** Returns the installations of a job. The other folders that its programs search are data. @throws file system errors. */
export async function findEnvironments(manifest: WorkspaceManifest, { words, root, follow, isNarrow }: Search) {
  const { variables, folder, codeFolder = '', interpreter = '', modulePath = [] } = manifest;
  const isOutside = (path: string): boolean => root === undefined || !contains(root, path);
  // Relative entries grant nothing, because they depend on the folder of each program.
  const select = (paths: readonly string[]): string[] =>
    [...new Set(follow(paths.filter(isAbsolute)))].filter(isNarrow);
  const split = (name: string): string[] => variables[name]?.split(':') ?? [];
  const { pythons, imported } = await askPythons(manifest, words);
  const libraries = select([...searchPathVariables.flatMap(split), ...imported, ...locateInHome(['texmf'], variables)]);
  // Python searches the folder of a script, which can be ~/Downloads.
  const modules = select([...modulePath, hasTrait(manifest.code.language, 'searchesScriptFolder') ? codeFolder : '']);
  const searched = [...new Set([...libraries, ...modules])];
  const linked = select([interpreter, ...select(split('PATH')).filter(isOutside).flatMap(listLinks)]);
  const programs = [
    ...searched,
    ...linked,
    interpreter,
    ...pythons,
    ...words.filter((word) => word.includes('/')).map((word) => resolve(folder, word)),
  ];
  const nodeModules = [folder, codeFolder || '/'].flatMap(listAncestors).map((path) => join(path, 'node_modules'));
  const found = select([
    ...searched,
    ...programs.flatMap(findPrefix),
    ...nodeModules.filter(existsSync),
    ...listInstallations(root),
  ]);
  const installed = found.filter((path) => isOutside(path) || isEnvironment(path));
  const software = select([
    ...[...installed, ...select(installed.flatMap(findBase)).filter(isOutside)].flatMap(listSoftware),
    // Programs would run what a node has created in a missing folder.
    ...[...locateInHome(softwarePlaces, variables), ...searched.filter((path) => !existsSync(path))].filter(isOutside),
  ]);
  const files = linked.filter(
    (path) => (readMode(path) & 0o170_004) === 0o100_004 && findSystemFolder(path) === undefined,
  );
  return {
    software,
    closedSoftware: software.filter(isClosed),
    named: [...libraries, ...files].filter(isOutside),
    modules: modules.filter(isOutside),
  };
}

function listSoftware(folder: string): string[] {
  const isPackageOfR = ({ name }: Dirent): boolean => hasAny(folder, [`${name}/Meta/package.rds`]);
  if (isInstallation(folder) || hasOnly(folder, isPackageOfR)) return [folder];
  return hasAny(folder, prefixMarkers) ? prefixFolders.map((name) => join(folder, name)) : [];
}

const isClosed = (folder: string): boolean =>
  isOwnerOnly(folder) && hasOnly(folder, (entry) => entry.isSymbolicLink() || isOwnerOnly(join(folder, entry.name)));

function hasOnly(folder: string, fits: (entry: Dirent) => boolean): boolean {
  const entries = listEntries(folder);
  return entries.length > 0 && entries.every(fits);
}

const listLinks = (folder: string): string[] =>
  listEntries(folder).flatMap((entry) => (entry.isSymbolicLink() ? join(folder, entry.name) : []));

/** Searches the upper folders of a project. */
function listInstallations(project: string | undefined): string[] {
  const found = project === undefined ? [] : [{ path: project, depth: 0 }];
  for (const { path, depth } of found) {
    if (depth === search.depthMax || found.length > search.foldersMax || (depth > 0 && isEnvironment(path))) continue;
    for (const entry of listEntries(path))
      if (entry.isDirectory() && entry.name !== '.git') found.push({ path: join(path, entry.name), depth: depth + 1 });
  }
  return found.map(({ path }) => path).filter(isEnvironment);
}

/** Returns the Python from which a venv was made. A node can have written `pyvenv.cfg`, so that Python needs its own marker. */
function findBase(prefix: string): string[] {
  const file = join(prefix, 'pyvenv.cfg');
  const settings = tryRead(() => statSync(file).isFile() && readFileSync(file, 'utf8')) || '';
  const programs = /^home *= *(\/.*)/m.exec(settings)?.[1]?.trim() ?? '/';
  return hasAny(programs, ['python3']) ? findPrefix(programs) : [];
}
