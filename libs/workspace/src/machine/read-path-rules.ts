import { type BigIntStats, existsSync, lstatSync, readdirSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, parse, resolve } from 'node:path';
import { getUserFolder, listPrivatePlaces } from '@das/platform/basics';
import { contains } from '../core/path-names.js';
import { toPathPattern } from '../core/copies/path-patterns.js';
import type { Proof } from '../core/proof.js';
import { type PathRules, isSystemPath } from '../core/copies/zones.js';
import { findEnvironments } from './find-environments.js';
import { readProject } from './find-software.js';
import { tryRead } from './read-stamps.js';
import { isFolder, resolveLinks } from './resolve-links.js';
import { readUser } from './read-user.js';

/** The rules of a job on this machine. */
export interface MachineRules extends PathRules {
  /** The files in hidden places that have several hard links, each as {@link toInodeKey} names it. */
  readonly hiddenInodes: ReadonlySet<string>;
}

/** Returns a text that is equal for all hard links of a file. */
export const toInodeKey = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`;

/** Finds the places of a job. `ownHome` belongs to this process, so `--env` cannot change it. @throws file system errors. */
export async function readPathRules(proof: Proof, ownHome: string): Promise<MachineRules> {
  const homes = [...new Set([getUserFolder(proof.variables), ownHome].map(resolveLinks))];
  // /etc has its own rule, which hides more than the rule for work folders.
  const mayBeWork = (folder: string): boolean => folder !== '/etc' && !homes.some((home) => contains(folder, home));
  const project = [readProject(proof)].find((folder) => folder !== undefined && mayBeWork(folder));
  const { include, files } = proof.grants;
  const folders = new Set(files.filter(isFolder));
  return {
    homes,
    ...(await findHidden(proof, homes)),
    included: new Set(include.map(resolveLinks)),
    includedPatterns: include
      .filter((path) => !existsSync(path))
      .flatMap((pattern) => toPathPattern(pattern, resolveLinks) ?? []),
    environments: new Set(await findEnvironments(proof, project, homes)),
    ...findCaches(proof),
    project,
    workFolders: new Set([
      ...(project === undefined ? [] : [project]),
      ...[...folders].map(resolveLinks).filter(mayBeWork),
    ]),
    ...describeSingleFiles(files.filter((path) => !folders.has(path))),
    programs: new Set(listNamedPrograms(proof).map(resolveLinks)),
  };
}

/** A key can be a link itself, for example into a folder of dotfiles. */
async function findHidden(
  { variables }: Proof,
  homes: readonly string[],
): Promise<Pick<MachineRules, 'hidden' | 'hiddenInodes'>> {
  const lists = [...homes, readUser().home].map((HOME) => listPrivatePlaces({ ...variables, HOME }));
  const places = [...new Set((await Promise.all(lists)).flat()), variables['DAS_TOKEN_FILE'] ?? ''].filter(isAbsolute);
  const entries = places
    .flatMap((place) => (tryRead(() => readdirSync(place)) ?? []).map((name) => resolveLinks(join(place, name))))
    .filter((target) => !isSystemPath(target) && !homes.some((home) => contains(target, home)));
  // A node must not replace the link `~/.ssh` with a folder of its own.
  const hidden = new Set([...places, ...places.map(resolveLinks), ...entries]);
  const linked = [...hidden]
    .flatMap((path) => tryRead(() => lstatSync(path, { bigint: true })) ?? [])
    .filter((stats) => stats.isFile() && stats.nlink > 1);
  return { hidden, hiddenInodes: new Set(linked.map(toInodeKey)) };
}

function findCaches({ variables }: Proof): Pick<PathRules, 'caches' | 'emptyFolders'> {
  const locate = (variable: string, name: string): string =>
    [variables[variable] ?? ''].find(isAbsolute) ?? join(getUserFolder(variables), name);
  const [cache, config] = [locate('XDG_CACHE_HOME', '.cache'), locate('XDG_CONFIG_HOME', '.config')];
  return {
    caches: new Set([join(cache, 'fontconfig'), join(cache, 'matplotlib'), '/var/cache/fontconfig'].map(resolveLinks)),
    emptyFolders: new Set([cache, join(config, 'matplotlib')].map(resolveLinks)),
  };
}

/** An item derives the names of siblings from the typed path, so a link has its own stem. */
function describeSingleFiles(paths: readonly string[]): Pick<PathRules, 'files' | 'stems'> {
  const stems = new Map<string, Set<string>>();
  for (const path of paths) {
    const folder = resolveLinks(dirname(path));
    stems.set(folder, (stems.get(folder) ?? new Set<string>()).add(parse(basename(path)).name));
  }
  return { files: new Set(paths.map(resolveLinks)), stems };
}

function listNamedPrograms({ folder, codeFolder, code }: Proof): string[] {
  if (codeFolder !== undefined) return [resolve(codeFolder, code.filename)];
  const program = code.command?.run === 'words' ? code.command.words[0] : undefined;
  return program?.includes('/') ? [resolve(folder, program)].filter((path) => !isFolder(path)) : [];
}
