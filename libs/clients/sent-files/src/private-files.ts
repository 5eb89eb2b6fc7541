import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { yieldIfDue } from '@das/bundles';
import { UsageError, tryOr, listAncestors } from '@das/kernel';
import { type Env, getUserFolder } from '@das/platform/basics';
import {
  findCredentials,
  isCredentialFile,
  findLinkedFiles,
  toInodeKey,
  isEnvironmentName,
  listNearEnvironmentFiles,
} from '@das/private-files';

/** Matches the home of a cluster, and the variables of a process, such as DAS_TOKEN. */
const privatePattern = /\/\.das\/|^\/proc\/.+\/environ$/;

const installedPattern = /(^|\/)(node_modules|site-packages)\//;

/** Describes a search for files in folders, patterns or imports. */
interface Search {
  /** The current folder, and the absolute paths that the user has named. */
  readonly named: readonly string[];
  /** Set for code: the sent files that belong to npm packages. Their links are already resolved. */
  readonly packages?: ReadonlySet<string>;
}

/**
 * Decides whether files may leave this machine. Every way to send files calls it. A project can come from a stranger, so the rule applies
 * to the targets of links. `field` is the option that has selected the files.
 * @throws UsageError if a file is in a place with keys, or if `search` has followed a link to a hidden entry of the home.
 */
export async function checkSentFiles(
  paths: ReadonlyArray<string | Buffer>,
  env: Env,
  field: string,
  search?: Search,
): Promise<void> {
  const findRefusal = await createSendingTest(env, search);
  for (const path of paths) {
    await yieldIfDue();
    const refusal = findRefusal(path);
    if (refusal === undefined) continue;
    throw new UsageError(refusal.reason, { field, hint: refusal.hint });
  }
}

/** An archive is sent whole, so it cannot grant single files. @throws UsageError if it has an environment file outside its packages. */
export function checkArchivedFiles(archive: string, files: readonly { readonly path: string }[]): void {
  const found = files.find(({ path }) => isEnvironmentName(basename(path)) && !installedPattern.test(path));
  if (found === undefined) return;
  throw new UsageError(`${archive} contains the environment file ${found.path}, which is private`, {
    field: 'SCRIPT',
    hint: 'remove that file from the archive, and pass its variables with --env @FILE',
  });
}

/** The reason for which a file may not be sent, and the remedy. */
interface Refusal {
  readonly reason: string;
  readonly hint: string;
}

/** Returns the rule of {@link checkSentFiles} as a function. It returns why a file may not be sent, or else undefined. */
export async function createSendingTest(
  env: Env,
  search?: Search,
): Promise<(path: string | Buffer) => Refusal | undefined> {
  const places = new Set(Object.values(await findCredentials(env)).flat());
  const isInPlace = createPlaceTest(places);
  const hidden = `${followLinks(getUserFolder(env))}/.`;
  const isStray = search && createStrayTest(getUserFolder(env), search);
  const isHardLink = search?.packages && createHardLinkTest([...places]);
  // An environment file can be a link, or have a hard link, with any name.
  const targets = findEnvironmentTargets(search?.named ?? [], followLinks(getUserFolder(env)));
  const isTwin = findLinkedFiles([...targets]).size > 0 ? createHardLinkTest([...targets]) : () => false;
  return (path) => {
    const real = search?.packages?.has(String(path)) ? String(path) : followLinks(path);
    // Data is not searched, because a false match would stop the job.
    const isSearched = search?.packages?.has(String(path)) === false || real.startsWith(hidden);
    const isNamed = (search?.named.includes(real) ?? real === path) || search?.packages?.has(String(path));
    if (!isNamed && (targets.has(real) || isTwin(real) || isEnvironmentFile(path, real)))
      return refuseEnvironmentFile(String(path));
    const hasKeys =
      privatePattern.test(real) ||
      isInPlace(resolve(real)) ||
      (isSearched && !isNamed && (isCredentialFile(real) || isHardLink?.(real)));
    if (!hasKeys && !isStray?.(String(path), real)) return undefined;
    const subject = real === String(path) ? real : `${String(path)} leads to ${real}, which`;
    const reason = hasKeys
      ? 'is never sent, because it can contain credentials'
      : 'is hidden in your home folder, so it is not sent through a link that you have not named';
    const hint = 'leave the file out; if the job needs it, copy it to another folder, and send the copy';
    return { reason: `${subject} ${reason}`, hint };
  };
}

/** Returns a test for the absolute paths at or below one of these places. Many files share a folder, so it remembers the last one. */
function createPlaceTest(places: ReadonlySet<string>): (path: string) => boolean {
  let last = { folder: '', isInPlace: false };
  return (path) => {
    const folder = dirname(path);
    if (folder !== last.folder) last = { folder, isInPlace: listAncestors(folder).some((one) => places.has(one)) };
    return last.isInPlace || places.has(path);
  };
}

/** Returns the real paths of the environment files near the named paths. A shell can name thousands of files, so each folder is read once. */
function findEnvironmentTargets(named: readonly string[], home: string): ReadonlySet<string> {
  const toKey = (path: string): string =>
    tryOr(() => statSync(path).isDirectory(), false) ? path : `${dirname(path)}/`;
  const places = new Map(named.map((path) => followLinks(path)).map((path) => [toKey(path), path]));
  const files = [...places.values()].flatMap((place) => listNearEnvironmentFiles(place, home));
  return new Set(files.map((file) => followLinks(file)));
}

const refuseEnvironmentFile = (path: string): Refusal => ({
  reason: `${path} is an environment file, so it is not sent with its folder, by a pattern or through a link`,
  hint: 'move it out of that folder; in the folder of a script, a line in .dasignore also excludes it. To pass its variables, add --env @FILE',
});

/** A link counts with both of its names. */
const isEnvironmentFile = (path: string | Buffer, real: string): boolean =>
  [String(path), real].some((one) => isEnvironmentName(basename(one))) &&
  statSync(path, { throwIfNoEntry: false })?.isFile() === true;

/** Returns a test for files that have another hard link in one of these places. */
function createHardLinkTest(places: readonly string[]): (path: string) => boolean {
  let linked: ReadonlySet<string> | undefined;
  return (path) => {
    const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
    return stats !== undefined && stats.nlink > 1 && (linked ??= findLinkedFiles(places)).has(toInodeKey(stats));
  };
}

/** Returns a test for files in a hidden entry of the home, such as `.mozilla`, to which no named path leads. */
function createStrayTest(home: string, { named, packages }: Search): (path: string, real: string) => boolean {
  const prefixes = [home, followLinks(home)].map((folder) => `${join(folder, sep)}.`);
  function findEntry(path: string): string | undefined {
    const prefix = prefixes.find((start) => path.startsWith(start));
    return prefix && path.slice(prefix.length).split(sep, 1)[0];
  }
  let chosen: ReadonlySet<string | undefined> | undefined;
  return (path, real) => {
    const entry = findEntry(real);
    if (entry === undefined) return false;
    // Package managers install into hidden folders, and a pattern can match a hidden entry without a link.
    if (packages?.has(path) ? real.includes('/node_modules/') : findEntry(path) === entry) return false;
    chosen ??= new Set(named.map((place) => findEntry(followLinks(place))));
    return !chosen.has(entry);
  };
}

/**
 * Returns a missing file unchanged, because its reader reports it. An input can have a million files, so this avoids the thread pool.
 * @throws UsageError if the real path is too long. Such a file can still be opened, and can be anywhere.
 */
export function followLinks(path: string | Buffer): string {
  try {
    return realpathSync.native(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENAMETOOLONG' || !existsSync(path)) return String(path);
    throw new UsageError(`${String(path)} is never sent, because the path behind its links is too long to check`, {
      hint: 'leave the file out, or move it to a shorter path',
    });
  }
}
