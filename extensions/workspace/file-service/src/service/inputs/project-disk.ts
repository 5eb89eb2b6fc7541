import { type BigIntStats, constants, opendirSync, readFileSync, statSync } from 'node:fs';
import { hasRight } from '@das/platform/basics';
import { decodeExactly, encodeExactly, ignoreFile, parseIgnoreFile } from '@das/bundles';
import { filePathCharsMax } from '@das/contracts/file-protocol';
import { contains, listAncestors } from '@das/kernel';
import { isOwnerOnly, namesCredentialPlace } from '@das/private-files';
import { isNeverWritable, stagedPrefix } from '@das/path-rules';
import type { ListedEntry, Omission, ProjectDisk } from '@das/transfer-folders';
import type { Inspector } from '../inspector.js';
import { getCode } from '../fallback.js';
import { type Walker, pathErrors } from '../walker.js';

/** The default rules exclude `.env`. Its siblings and templates stay too, because the placeholders in a template look like passwords. */
const environmentRules = '.env.*\n.env-*\n.env_*\n.env~*\n*.env\n.envrc\n';

/**
 * Returns the project as the choice sees it. `root` contains the working directory `folder`. The content of a file is not searched for
 * credentials yet, because most files of a large project do not travel anyway. @throws file system errors.
 */
export function openProjectDisk(root: string, folder: string, inspector: Inspector, walker: Walker): ProjectDisk {
  const findExclusion = readIgnoreRules(root, folder);
  const closed = findClosedParent(root, folder, walker);
  return {
    list: (path, namesMax) => listEntries(walker, path, namesMax),
    inspect({ path, isFolder }) {
      if (path.length > filePathCharsMax || path.includes(`/${stagedPrefix}`)) return undefined;
      if (namesCredentialPlace(path.slice(root.length))) return 'private';
      const exclusion = isNeverWritable(path) ? 'default' : findExclusion(isFolder ? `${path}/` : path);
      if (exclusion === 'default' || (exclusion === 'own' && !isFolder)) return 'ignored';
      if (closed !== undefined && contains(closed, path) && !contains(folder, path)) return 'closed';
      if (isFolder && ['hidden', 'private'].includes(inspector.look(walker, path).zone)) return 'private';
      const { stats } = walker.find(path);
      if (stats === undefined || stats.isDirectory() !== isFolder) return undefined;
      const bytes = stats.isFile() ? Number(stats.size) : 0;
      return findObstacle(walker, path, stats) ?? (exclusion === 'own' ? 'withoutContent' : bytes);
    },
  };
}

/** Returns the outermost closed folder between the two. Their own modes do not count, because the person has chosen to run a job there. */
function findClosedParent(root: string, folder: string, walker: Walker): string | undefined {
  const between = listAncestors(folder).filter((path) => path !== folder && !contains(path, root));
  return between.findLast((path) => {
    const { stats } = walker.find(path);
    return stats === undefined || isOwnerOnly(stats);
  });
}

/** Returns why the kind or the mode of an entry keeps it from travelling. */
export function findObstacle(walker: Walker, path: string, stats: BigIntStats): Omission['reason'] | undefined {
  if (stats.isSymbolicLink()) return undefined;
  if (!stats.isFile() && !stats.isDirectory()) return 'busy';
  if (isOwnerOnly(stats)) return 'closed';
  const mode = Number(stats.mode);
  const needed = stats.isFile() ? constants.R_OK : constants.R_OK | constants.X_OK;
  const isOpenToAll = [0, 3, 6].every((shift) => ((mode >> shift) & needed) === needed);
  return isOpenToAll || hasRight(walker.locate(path), needed) ? undefined : 'closed';
}

/**
 * The working directory and each of its parents can have rules, which apply to the paths below it. The path of a folder ends with a slash.
 * The function returns `own` if only the rules of the person exclude a path.
 */
function readIgnoreRules(root: string, folder: string): (path: string) => 'default' | 'own' | undefined {
  const parse = (place: string, text = '') => ({ place, rules: parseIgnoreFile(environmentRules + text) });
  const defaults = [parse(root)];
  const written = listAncestors(folder)
    .filter((place) => contains(root, place))
    .flatMap((place) => {
      const file = encodeExactly(`${place}/${ignoreFile}`);
      return statSync(file, { throwIfNoEntry: false })?.isFile() ? parse(place, readFileSync(file, 'utf8')) : [];
    });
  return (path) => {
    const own = written.filter(({ place }) => contains(place, path));
    const excludes = (all: typeof own): boolean =>
      all.some(({ place, rules }) => rules.ignores(path.slice(place.length + 1)));
    if (!excludes(own.length > 0 ? own : defaults)) return undefined;
    return excludes(defaults) ? 'default' : 'own';
  };
}

/** A folder that cannot be read counts as too large, so that the note names it. */
function listEntries(walker: Walker, folder: string, namesMax: number): ListedEntry[] | undefined {
  let listing;
  try {
    listing = opendirSync(walker.enter(folder), { encoding: 'buffer' as BufferEncoding, bufferSize: 64 });
    const entries: ListedEntry[] = [];
    for (let entry = listing.readSync(); entry !== null; entry = listing.readSync()) {
      if (entries.length >= namesMax) return undefined;
      const name = decodeExactly(entry.name as unknown as Buffer);
      entries.push({ path: `${folder}/${name}`, isFolder: entry.isDirectory() });
    }
    return entries;
  } catch (error) {
    if (!pathErrors.has(getCode(error))) throw error;
    return undefined;
  } finally {
    listing?.closeSync();
  }
}
