import { existsSync, realpathSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { getUserFolder, listPrivatePlaces } from '@das/platform/basics';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';

/** The places in the home folder in which common programs keep credentials. */
const credentials = [
  '.aws',
  '.azure',
  '.config/gcloud',
  '.config/gh',
  '.docker',
  '.git-credentials',
  '.gnupg',
  '.kube',
  '.netrc',
  '.npmrc',
  '.pgpass',
  '.pypirc',
];

/** Matches the home of a cluster, and the variables of a process, such as DAS_TOKEN. */
const privatePattern = /\/\.das\/|^\/proc\/.+\/environ$/;

/** Describes a search for files in folders, patterns or imports. */
interface Search {
  /** The current folder, and the absolute paths that the user has named. */
  readonly named: readonly string[];
  /** The sent files that belong to npm packages. Their links are already resolved. */
  readonly packages?: ReadonlySet<string>;
}

/**
 * Decides whether files may leave this machine. Every way to send files calls it. A project can come from a stranger, so the rule applies
 * to the targets of links. `field` is the option that has selected the files.
 * @throws UsageError if a file is in a place with keys, or if `search` has followed a link to a hidden entry of the home.
 */
export async function checkSentFiles(
  paths: ReadonlyArray<string | Buffer>,
  env: ProcessIo['env'],
  field: string,
  search?: Search,
): Promise<void> {
  const isPrivate = await createPrivateTest(env);
  const isStray = search && createStrayTest(getUserFolder(env), search);
  for (const path of paths) {
    const real = followLinks(path);
    const hasKeys = isPrivate(real);
    if (!hasKeys && !isStray?.(String(path), real)) continue;
    const subject = real === String(path) ? real : `${String(path)} leads to ${real}, which`;
    const reason = hasKeys
      ? 'is never sent, because that place can contain keys'
      : 'is hidden in your home folder, so it is not sent through a link that you have not named';
    throw new UsageError(`${subject} ${reason}`, {
      field,
      hint: 'leave the file out; if the job needs it, copy it to another folder, and send the copy',
    });
  }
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

/** Returns a test for paths without links. */
async function createPrivateTest(env: ProcessIo['env']): Promise<(real: string) => boolean> {
  const known = [...(await listPrivatePlaces(env)), ...credentials.map((name) => join(getUserFolder(env), name))];
  const places = [...known, env['DAS_TOKEN_FILE']].flatMap((place) => (place ? followLinks(place) + sep : []));
  // A key can be a link itself, for example to a folder of dotfiles.
  const keys = new Set<string>();
  for (const place of places)
    for (const name of await readdir(place).catch(() => [])) keys.add(followLinks(place + name));
  return (real) =>
    privatePattern.test(real) || keys.has(real) || places.some((place) => (real + sep).startsWith(place));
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
