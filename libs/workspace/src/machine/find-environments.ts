import { type Dirent, existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { getUserFolder } from '@das/platform/basics';
import { contains, listAncestors } from '../core/path-names.js';
import type { Proof } from '../core/proof.js';
import { temporaryFolders } from '../core/copies/zones.js';
import { findPythons, isEnvironment, isPython, listModulePaths } from './find-software.js';
import { tryRead } from './read-stamps.js';
import { resolveLinks } from './resolve-links.js';

const libraryNames = ['lib', 'lib32', 'lib64', 'libx32', 'libexec'];
/** Compilers, interpreters and the C library search the folders of these variables, as a shell searches PATH. */
const searchPaths =
  `CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH PKG_CONFIG_PATH CLASSPATH JAVA_HOME NODE_PATH PERL5LIB
  RUBYLIB GEM_HOME GEM_PATH R_LIBS R_LIBS_USER R_LIBS_SITE LOCPATH TESSDATA_PREFIX`.split(/\s+/);
const inHome = ['R', '.fonts', '.local/share/fonts'];
/** These folders contain the data of all programs. Only their subfolders can be environments. */
const sharedInHome = ['.local', '.local/share', '.local/state', '.config', '.cache'];
const sharedInSystem = [...temporaryFolders, '/etc', '/usr', '/usr/local', '/opt', '/var', '/var/lib'];
/** The search in a project reaches `.pixi/envs/default`, and stays short in a project with much data. */
const search = { depthMax: 3, foldersMax: 2_000 };

const listEntries = (folder: string): Dirent[] => tryRead(() => readdirSync(folder, { withFileTypes: true })) ?? [];
const isConda = (folder: string): boolean => existsSync(join(folder, 'conda-meta'));
const withTarget = (path: string): string[] => [path, resolveLinks(path)];
const withLibraries = (folder: string): string[] => [
  folder,
  ...libraryNames.map((name) => join(dirname(folder), name)),
];

/** Relative entries grant nothing, because they depend on the folder of each program. */
const selectAbsolute = (paths: readonly string[]): string[] => paths.filter(isAbsolute).map((path) => resolve(path));

/** Returns the folders, without links, that contain the software of a job. @throws file system errors. */
export async function findEnvironments(
  proof: Proof,
  project: string | undefined,
  homes: readonly string[],
): Promise<string[]> {
  const split = (name: string): string[] => selectAbsolute((proof.variables[name] ?? '').split(':'));
  const pythons = findPythons(proof, ['python3']);
  const interpreters = selectAbsolute([proof.interpreter ?? '', ...pythons]).flatMap(withTarget);
  const programFolders = [...new Set([...split('PATH').flatMap(withTarget), ...interpreters.map(dirname)])];
  const prefixes = new Set([
    ...['VIRTUAL_ENV', 'CONDA_PREFIX'].flatMap(split),
    ...[...programFolders, ...programFolders.flatMap(listLinkedFolders)].map(dirname),
    ...(project === undefined ? [] : listProjectFolders(project)),
  ]);
  const modules = [...['PYTHONPATH', ...searchPaths].flatMap(split), ...(await listModuleFolders(proof, pythons))].map(
    resolveLinks,
  );
  const found = [
    ...[...programFolders, ...split('LD_LIBRARY_PATH')].flatMap(withLibraries),
    ...programFolders.filter((folder) => basename(folder) === 'shims').map(dirname),
    ...[...prefixes].filter(isEnvironment).flatMap((prefix) => [prefix, ...findBase(prefix)]),
    ...[proof.folder, proof.codeFolder ?? '/'].flatMap(listAncestors).map((folder) => join(folder, 'node_modules')),
    ...modules.filter((path) => project === undefined || !contains(project, path)),
    ...inHome.map((name) => join(getUserFolder(proof.variables), name)),
  ];
  const shared = [...sharedInSystem, ...homes.flatMap((home) => sharedInHome.map((name) => join(home, name)))];
  const forbidden = new Set([...homes.flatMap(listAncestors), ...shared.map(resolveLinks)]);
  return [...new Set(found)]
    .filter((path) => existsSync(path))
    .map(resolveLinks)
    .filter((path) => !forbidden.has(path));
}

/** A Python script also imports from its own folder. */
async function listModuleFolders(proof: Proof, pythons: readonly string[]): Promise<string[]> {
  const asked = await listModulePaths(pythons, proof);
  const ofScript = proof.code.language === 'python' ? proof.codeFolder : undefined;
  return selectAbsolute([...asked, ...(proof.modulePath ?? []), ofScript ?? '']);
}

/** Returns the folders into which the links of a folder lead. */
const listLinkedFolders = (folder: string): string[] =>
  listEntries(folder)
    .filter((entry) => entry.isSymbolicLink())
    .map(({ name }) => dirname(resolveLinks(join(folder, name))));

/** Lists the upper folders of a project, and follows a link only to see whether it is an environment. */
function listProjectFolders(project: string): string[] {
  const found = [{ path: project, depth: 0 }];
  for (const { path, depth } of found) {
    if (depth === search.depthMax || found.length > search.foldersMax || (depth > 0 && isEnvironment(path))) continue;
    for (const entry of listEntries(path)) {
      if (entry.name === '.git' || entry.name === 'node_modules') continue;
      if (entry.isDirectory()) found.push({ path: join(path, entry.name), depth: depth + 1 });
      else if (entry.isSymbolicLink() && depth === 0)
        found.push({ path: join(path, entry.name), depth: search.depthMax });
    }
  }
  return found.map(({ path }) => path);
}

/** Returns the installation from which a venv or a conda environment was made. */
function findBase(prefix: string): string[] {
  if (isConda(prefix)) return [dirname(dirname(prefix))].filter(isConda);
  const settings = tryRead(() => readFileSync(join(prefix, 'pyvenv.cfg'), 'utf8')) ?? '';
  const programs = /^home *= *(\/.*)/m.exec(settings)?.[1]?.trim();
  if (programs === undefined || !listEntries(programs).some(({ name }) => isPython(name))) return [];
  return [...withLibraries(programs), ...(basename(programs) === 'bin' ? [dirname(programs)] : [])];
}
