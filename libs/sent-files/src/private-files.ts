import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, join, resolve, sep } from 'node:path';
import { UsageError } from '@das/kernel';
import { type Env, getUserFolder } from '@das/platform/basics';
import {
  findCredentials,
  findLinkedFiles,
  isCredentialFile,
  isEnvironmentName,
  listAncestors,
  toInodeKey,
} from '@das/remote-execution';

/** Matches the home of a cluster, and the variables of a process, such as DAS_TOKEN. */
const privatePattern = /\/\.das\/|^\/proc\/.+\/environ$/;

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
    const refusal = findRefusal(path);
    if (refusal === undefined) continue;
    const hint = isEnvironmentFile(path)
      ? 'list it in .dasignore; if the job needs the file, submit a script instead of its folder, and name exactly that file in --include'
      : 'leave the file out; if the job needs it, copy it to another folder, and send the copy';
    throw new UsageError(refusal, { field, hint });
  }
}

/** Returns the rule of {@link checkSentFiles} as a function. It returns why a file may not be sent, or else undefined. */
export async function createSendingTest(
  env: Env,
  search?: Search,
): Promise<(path: string | Buffer) => string | undefined> {
  const places = new Set(Object.values(await findCredentials(env)).flat());
  const hidden = `${followLinks(getUserFolder(env))}/.`;
  const isStray = search && createStrayTest(getUserFolder(env), search);
  const isHardLink = search?.packages && createHardLinkTest([...places]);
  return (path) => {
    const real = followLinks(path);
    // Data is not searched, because a false match would stop the job.
    const isSearched = search?.packages?.has(String(path)) === false || real.startsWith(hidden);
    const isNamed = (search?.named.includes(real) ?? real === path) || search?.packages?.has(String(path));
    if (!isNamed && isEnvironmentFile(path, real))
      return `${String(path)} is an environment file, so it is sent only if you name it`;
    const hasKeys =
      privatePattern.test(real) ||
      listAncestors(resolve(real)).some((place) => places.has(place)) ||
      (isSearched && !isNamed && (isCredentialFile(real) || isHardLink?.(real)));
    if (!hasKeys && !isStray?.(String(path), real)) return undefined;
    const subject = real === String(path) ? real : `${String(path)} leads to ${real}, which`;
    const reason = hasKeys
      ? 'is never sent, because it can contain credentials'
      : 'is hidden in your home folder, so it is not sent through a link that you have not named';
    return `${subject} ${reason}`;
  };
}

/** A link counts with both of its names. */
const isEnvironmentFile = (path: string | Buffer, real = followLinks(path)): boolean =>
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
