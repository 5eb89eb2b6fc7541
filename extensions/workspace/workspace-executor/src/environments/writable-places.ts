/* Finds the places of a host that items with `--host-programs` may change, besides the folders of their worker (ADR 30). */
import { mkdir, mkdtemp, readdir, realpath } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';
import type { Variables } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import { succeeds, contains } from '@das/kernel';
import { cachePlaces, downloadPlaces } from '@das/private-files';
import { createRefusal } from './manifest-checker.js';

/** Terminals, the GPUs of NVIDIA, AMD, Intel and WSL, and other accelerators. Disks are not among them. */
const deviceName = /^(null|zero|full|u?random|tty|ptmx|pts|nvidia.*|dri|kfd|dxg|accel\d*|infiniband)$/;
const knownCaches = [...cachePlaces, ...downloadPlaces];
/** The entries of `~/.cache` that well-known tools use. */
const knownEntries = [...new Set(knownCaches.flatMap((place) => /^\.cache\/([^/]+)/.exec(place)?.[1] ?? []))];

const listNames = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);

/** Omits the paths that do not exist. */
const resolveAll = async (paths: readonly string[]): Promise<string[]> =>
  (await Promise.all(paths.map((path) => realpath(path).catch(() => [])))).flat();

/** Omits each path within a writable place. An item can replace it by a link, which would let later items write to the target. */
async function omitReplaceable(paths: readonly string[], writable: readonly string[]): Promise<string[]> {
  const isReplaceable = async (path: string): Promise<boolean> => {
    const folders = [dirname(path), ...(await resolveAll([dirname(path)]))];
    return folders.some((folder) => writable.some((place) => contains(place, folder)));
  };
  return (await Promise.all(paths.map(async (path) => ((await isReplaceable(path)) ? [] : path)))).flat();
}

/** Returns the ordinary devices. Threads get their names through /proc, and CUDA does not start if that fails. */
export async function listDevices(): Promise<string[]> {
  const names = (await listNames('/dev')).filter((name) => deviceName.test(name));
  return [...names.map((name) => `/dev/${name}`), '/proc'];
}

/**
 * Returns the caches of a login, and its shared memory. None of them overlaps with one of the `ownFolders` of this node.
 *
 * Landlock cannot permit a folder without one of its subfolders, and `~/.cache/das` has the programs and the state of all nodes. So each
 * other entry is permitted by itself. Items then cannot create an entry, so this function creates the entries of well-known tools.
 */
export async function openCaches(login: Variables, ownFolders: readonly string[]): Promise<string[]> {
  const { HOME: home = '/', XDG_CACHE_HOME: moved = '' } = login;
  const [realHome = home] = await resolveAll([home]);
  const usual = join(home, '.cache');
  const used = isAbsolute(moved) ? moved : usual;
  for (const name of knownEntries) await succeeds(mkdir(join(used, name), { recursive: true, mode: 0o700 }));
  const roots = [...new Set([usual, used])];
  const known = [
    ...roots.flatMap((root) => knownEntries.map((name) => join(root, name))),
    ...knownCaches.filter((place) => !place.startsWith('.cache/')).map((place) => join(home, place)),
    '/dev/shm',
  ];
  // A moved cache can share its folder with data, as in /scratch/ann, and a link can lead to data. So only known names count there.
  const cache = join(realHome, '.cache');
  const entries = await resolveAll((await listNames(cache)).map((name) => join(cache, name)));
  const others = entries.filter((path) => dirname(path) === cache);
  const own = await resolveAll([...ownFolders, ...roots.map((root) => join(root, 'das'))]);
  // An entry can be a link to any folder.
  const isHarmless = (path: string): boolean =>
    !contains(path, realHome) && !own.some((one) => contains(path, one) || contains(one, path));
  const listPlaces = async (paths: readonly string[]): Promise<string[]> =>
    [...new Set([...others, ...(await resolveAll(paths))])].filter(isHarmless);
  return listPlaces(await omitReplaceable(known, await listPlaces(known)));
}

/**
 * Returns the places of `--write` on this host, and creates the missing ones as folders. The shell of the submitter has expanded `~`, so a
 * path in that home means the same place in the `loginHome`. The copy of the project is writable anyway.
 * @throws NodeIncompatibleError.
 */
export async function openNamedPlaces(
  paths: readonly string[],
  { home, transfer }: Pick<RemoteSettings, 'home' | 'transfer'>,
  loginHome: string,
): Promise<string[]> {
  const places = paths
    .filter((path) => transfer?.project === undefined || !contains(transfer.project, path))
    .map((path) => (home !== '/' && contains(home, path) ? join(loginHome, path.slice(home.length)) : path));
  for (const place of places)
    await mkdir(place, { recursive: true }).catch(({ code }: NodeJS.ErrnoException) => {
      // The path names a file or a device.
      if (code === 'EEXIST') return;
      throw createRefusal(`it cannot create ${place} for --write (${code})`, 'Create it there, or name another folder');
    });
  return places;
}

/**
 * Creates the temporary folder of a worker. The worker's own folder is the last choice, because it can be on a slow network disk, and its
 * path is too long for the Unix sockets that Python's multiprocessing creates. @throws file system errors.
 */
export async function createTempFolder({ TMPDIR = '' }: Variables, workerFolder: string): Promise<string> {
  for (const parent of [TMPDIR, '/tmp'].filter(isAbsolute)) {
    const folder = await mkdtemp(join(parent, 'das-')).catch(() => undefined);
    if (folder !== undefined) return folder;
  }
  return mkdtemp(join(workerFolder, 'das-'));
}
