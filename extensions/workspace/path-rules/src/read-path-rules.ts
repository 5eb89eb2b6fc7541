/* Finds the places of a job on this machine, for the table of paths (ADR 29). All functions throw file system errors. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, isAbsolute, join, parse, resolve } from 'node:path';
import { getUserFolder } from '@das/platform/basics';
import {
  cachePlaces,
  downloadPlaces,
  logPlaces,
  settingPlaces,
  sharedInHome,
  findSystemFolder,
  temporaryFolders,
  findCredentials,
  locateInHome,
  listNearEnvironmentFiles,
  searchEnvironmentFiles,
  LinkResolver,
  resolveLinks,
  tryRead,
} from '@das/private-files';
import { type Words, type WorkspaceManifest, JobWords, readUser } from '@das/local-workspaces';
import type { Role } from './core/zones.js';
import { contains } from '@das/kernel';
import { findProject } from './core/project.js';
import { findEnvironments } from './find-environments.js';
import { readSavedAnswers, readSavedIncludes } from './saved-includes.js';

/** Some places of a job, by their roles. */
export type PathsByRole = Partial<Record<Role, readonly string[]>>;

/** The places that do not depend on items. `root` is the project. */
export type FixedPathsByRole = PathsByRole & { readonly root?: string | undefined };

/** Only `--include` grants a home, a folder above it, or a folder that all programs share. */
function createNarrowTest(homes: readonly string[]): (path: string) => boolean {
  const inHomes = homes.flatMap((home) => sharedInHome.map((name) => join(home, name)));
  const shared = new Set([...temporaryFolders, '/usr/local', '/var', ...inHomes].map(resolveLinks));
  return (path) => !shared.has(path) && findSystemFolder(path) !== path && !homes.some((home) => contains(path, home));
}

/** Returns the project of a job, without links. */
export function readProject({
  folder,
  variables,
}: Pick<WorkspaceManifest, 'folder' | 'variables'>): string | undefined {
  const home = resolveLinks(getUserFolder(variables));
  const isNarrow = createNarrowTest([home]);
  // A stray `package.json` in /tmp must not take the project from the folders below it.
  const hasMarker = (path: string, name: string): boolean => isNarrow(path) && existsSync(join(path, name));
  return [findProject(resolveLinks(folder), home, hasMarker) ?? '/'].find(isNarrow);
}

/** `ownHome` belongs to this process, so `--env` cannot change it. */
export async function findPlaces(manifest: WorkspaceManifest, ownHome: string): Promise<FixedPathsByRole> {
  const { variables, folder, codeFolder, code } = manifest;
  const own = [...new Set([getUserFolder(variables), ownHome].map(resolveLinks))];
  const home = [...own, ...listOtherHomes()];
  const isNarrow = createNarrowTest(home);
  const root = [readProject(manifest) ?? '/'].find(isNarrow);
  const links = new LinkResolver(root);
  const follow = (paths: readonly string[]): string[] => paths.flatMap((path) => links.resolve(path)?.path ?? []);
  const locate = (names: readonly string[]): string[] => follow(locateInHome(names, variables));
  const secrets = await Promise.all([...own, readUser().home].map((HOME) => findCredentials({ ...variables, HOME })));
  const include = [...manifest.grants.include, ...readSavedIncludes(ownHome)];
  const writable = include.flatMap((path) => /^(.*):rw$/s.exec(path)?.[1] ?? []).map(resolveLinks);
  const fixed = [
    ...new JobWords(manifest).fixed,
    ...(codeFolder === undefined ? [] : [resolve(codeFolder, code.filename)]),
  ];
  const { named, modules, software, closedSoftware } = await findEnvironments(manifest, {
    words: fixed,
    root,
    follow,
    isNarrow,
  });
  const stored = [...downloadPlaces, ...cachePlaces];
  return {
    software: software.filter((path) => !writable.some((outer) => contains(outer, path))),
    closedSoftware,
    root,
    home,
    sealed: secrets.flatMap(({ sealed }) => sealed),
    credential: [...secrets.flatMap(({ credential }) => credential), ...listEnvironmentTargets(folder, root, own[0]!)],
    listed: locate([...settingPlaces, ...stored]).filter(isNarrow),
    cache: [...follow([join(own[0]!, '.cache')]), ...locate(['.cache/', ...stored]).filter(isNarrow)],
    rebuilt: locate(cachePlaces).filter(isNarrow),
    logs: locate(logPlaces).filter(isNarrow),
    modules,
    included: include.map((path) => resolveLinks(path.replace(/:rw$/, ''))),
    ...readSavedAnswers(ownHome, root ?? resolve(folder)),
    project: [root ?? [], writable].flat(),
    work: follow([variables['TMPDIR'] ?? ''].filter(isAbsolute)).filter(isNarrow),
    fresh: temporaryFolders.map(resolveLinks),
    named: [...named, ...findWordPlaces([{ fixed }], folder, { root, home }).named],
  };
}

/** The search for linked environment files delays the first remote item, so it gives up after this number of files and folders. */
const linkSearchNamesMax = 50_000;

/** Returns the real paths of the environment files of a job. Such a file can be a link, or have a hard link, with any name. */
function listEnvironmentTargets(folder: string, root: string | undefined, home: string): string[] {
  const inProject = root === undefined ? undefined : searchEnvironmentFiles(root, linkSearchNamesMax);
  return [...listNearEnvironmentFiles(resolveLinks(folder), home), ...(inProject ?? [])].map(resolveLinks);
}

/** Accounts from a directory service are not in /etc/passwd, but their homes share a folder. */
function listOtherHomes(): string[] {
  const accounts = tryRead(() => readFileSync('/etc/passwd', 'utf8')) ?? '';
  const listed = accounts
    .split('\n')
    .flatMap((line) => /^(?:[^:]*:){2}\d{4,}:(?:[^:]*:){2}(\/(?!home\/)[^:]+)/.exec(line)?.[1] ?? []);
  const { home } = readUser();
  const neighbours = /\/(home|user)s?\d*$/i.test(dirname(home)) ? dirname(home) : home;
  return ['/home', '/root', '/mnt/c/Users', neighbours, ...listed].map(resolveLinks).filter((path) => path !== '/');
}

/** Returns the places that words grant. Only a path outside the project grants something. */
export function findWordPlaces(words: readonly Words[], folder: string, { root, home = [] }: FixedPathsByRole) {
  const isNarrow = createNarrowTest(home);
  const links = new LinkResolver(root);
  const isOutside = (path: string): boolean => root === undefined || !contains(root, path);
  // A word without a slash can be any text, so it opens no folder. A pattern can have matched a link, so an item follows none at its end.
  const find = (text: string, isTyped: boolean) => {
    const path = resolve(folder, text);
    const isPath = text.includes('/');
    const found = isOutside(path) ? links.resolve(path, isTyped && isPath) : undefined;
    return found && isOutside(found.path) && isNarrow(found.path) && (isPath || found.kind !== 'folder') ? [found] : [];
  };
  const work = words.flatMap(({ varying = [], completed = [] }) => [
    ...varying.flatMap((text) => find(text, false)),
    // With `~/{.}`, a file named Documents.zip would open that folder.
    ...completed
      .flatMap((text) => find(text, false))
      .filter(({ kind, path }) => kind !== 'folder' || isNarrow(dirname(path))),
  ]);
  const files = work.flatMap(({ kind, path }) => (kind === 'file' ? [parse(path)] : []));
  return {
    named: words.flatMap(({ fixed = [] }) => fixed.flatMap((text) => find(text, true))).map(({ path }) => path),
    work: work.map(({ path, missing = path }) => missing).filter(isNarrow),
    stem: files.map(({ dir, name }) => join(dir, name)),
    fresh: [...new Set(work.map(({ path }) => dirname(path)))].filter(isNarrow),
  };
}
