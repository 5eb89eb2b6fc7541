import { type Dirent, readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { getUserFolder } from '@das/platform/basics';
import { contains, listAncestors } from '../core/path-names.js';
import type { Proof } from '../core/proof.js';
import { findPythons, isEnvironment, isPython, listModulePaths } from './find-software.js';
import { tryRead } from './try-read.js';
import { type LinkResolver, isFolder, resolveLinks } from './resolve-links.js';

/** Compilers, interpreters and the C library search the folders of these variables, as a shell searches PATH. */
const searchPaths =
  `LD_LIBRARY_PATH CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH PKG_CONFIG_PATH CLASSPATH JAVA_HOME NODE_PATH PERL5LIB
  PYTHONPATH VIRTUAL_ENV CONDA_PREFIX RUBYLIB GEM_HOME GEM_PATH R_LIBS R_LIBS_USER R_LIBS_SITE GOPATH GOROOT RUSTUP_HOME TEXINPUTS
  BIBINPUTS TEXMFHOME OCTAVE_PATH LOCPATH TESSDATA_PREFIX`.split(/\s+/);
/** These count even if they are missing, because programs would run what a node has created there. */
const inHome = ['R', 'texmf', 'go', 'bin', 'node_modules', '.local/lib', '.rustup', '.fonts', '.local/share/fonts'];
/** The search in a project reaches `.pixi/envs/default`, and stays short in a project with much data. */
const search = { depthMax: 3, foldersMax: 2_000 };

const listEntries = (folder: string): Dirent[] => tryRead(() => readdirSync(folder, { withFileTypes: true })) ?? [];
const isInstallation = (folder: string): boolean => basename(folder) === 'node_modules' || isEnvironment(folder);
/** TeX Live has its programs in a folder such as `bin/x86_64-linux`. */
const findPrefix = (folder: string): string[] =>
  /^(.+)\/(?:s?bin|shims|condabin)(?:\/\w+-linux)?$/.exec(folder)?.slice(1) ?? [];
/** Relative entries grant nothing, because they depend on the folder of each program. */
const selectAbsolute = (paths: readonly string[]): string[] => paths.filter(isAbsolute).map((path) => resolve(path));

/** Returns the folders, without links, that contain the software of a job. Some can be too wide for a grant. @throws file system errors. */
export async function findEnvironments(
  proof: Proof,
  project: string | undefined,
  links: LinkResolver,
): Promise<string[]> {
  const follow = (path: string): string[] => [links.resolve(path)?.path ?? []].flat();
  const split = (name: string): string[] => selectAbsolute((proof.variables[name] ?? '').split(':'));
  const pythons = findPythons(proof, ['python3']);
  const interpreters = selectAbsolute([proof.interpreter ?? '', ...pythons]);
  const programFolders = [...split('PATH'), ...interpreters.map(dirname)].flatMap(follow);
  const isOutside = (path: string): boolean => project === undefined || !contains(project, path);
  const linkedFolders = [...new Set(programFolders)].filter(isOutside).flatMap(listLinkedFolders);
  const above = [proof.folder, proof.codeFolder ?? '/'].flatMap(listAncestors);
  const modules = above.map((folder) => join(folder, 'node_modules'));
  const found = [
    ...programFolders,
    ...[...programFolders, ...new Set(linkedFolders)].flatMap(findPrefix),
    ...searchPaths.flatMap(split),
    ...selectAbsolute([...(await listModulePaths(pythons, proof)), ...(proof.modulePath ?? [])]),
    // A Python script also imports from its own folder.
    ...(proof.code.language === 'python' ? selectAbsolute([proof.codeFolder ?? '']) : []),
    ...modules.filter((path) => isFolder(path) && isInstallation(resolveLinks(path))),
    ...inHome.map((name) => join(getUserFolder(proof.variables), name)),
    ...(project === undefined ? [] : listInstallations(project)),
  ].flatMap(follow);
  const roots = [...new Set(found)].filter((path) => isOutside(path) || isInstallation(path));
  return [...roots, ...roots.flatMap(findBase).map(resolveLinks).filter(isOutside)];
}

/** Returns the folders into which the links of a folder lead. */
const listLinkedFolders = (folder: string): string[] =>
  listEntries(folder)
    .filter((entry) => entry.isSymbolicLink())
    .map(({ name }) => dirname(resolveLinks(join(folder, name))));

/** Searches the upper folders of a project. A link counts only if its target is an installation. */
function listInstallations(project: string): string[] {
  const found = [{ path: project, depth: 0 }];
  for (const { path, depth } of found) {
    if (depth === search.depthMax || found.length > search.foldersMax || (depth > 0 && isInstallation(path))) continue;
    for (const entry of listEntries(path))
      if (entry.isDirectory() && entry.name !== '.git') found.push({ path: join(path, entry.name), depth: depth + 1 });
      else if (entry.isSymbolicLink() && depth === 0)
        found.push({ path: join(path, entry.name), depth: search.depthMax });
  }
  return found.map(({ path }) => resolveLinks(path)).filter(isInstallation);
}

/** Returns the installation from which a venv or a conda environment was made. A node can have written `pyvenv.cfg` in an earlier job. */
function findBase(prefix: string): string[] {
  if (isFolder(join(prefix, 'conda-meta'))) return [dirname(dirname(prefix))].filter(isEnvironment);
  const settings = tryRead(() => readFileSync(join(prefix, 'pyvenv.cfg'), 'utf8')) ?? '';
  const programs = resolveLinks(/^home *= *(\/.*)/m.exec(settings)?.[1]?.trim() ?? '/');
  return listEntries(programs).some(({ name }) => isPython(name)) ? findPrefix(programs) : [];
}
