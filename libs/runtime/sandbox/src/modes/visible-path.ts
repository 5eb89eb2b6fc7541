import { readlink, realpath } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { NotStartedError } from '../launch/errors.js';
import { isInsideFolder } from '../core/job-folders.js';

/**
 * How scripts see a path of the host:
 * - `shown`: scripts can read it.
 * - `missing`: it does not exist.
 * - `closed`: it is outside of the folders that scripts may read.
 * `path` is the path that scripts must use. If `kind` is `closed`, it is the unchanged path of the host.
 */
export interface VisiblePath {
  readonly kind: 'shown' | 'missing' | 'closed';
  readonly path: string;
}

/** Maximum number of links to follow. The kernel has the same limit. */
const linksMax = 40;

/**
 * Follows all links of a path, and returns how scripts see the target. Scripts see only the folders in `readable`. If `readable` is
 * undefined, scripts see all paths. The result does not reveal whether a file exists outside of these folders.
 * @throws NotStartedError for temporary errors: the machine lacks a resource, or a file system does not respond.
 */
export async function resolveVisiblePath(path: string, readable: readonly string[] | undefined): Promise<VisiblePath> {
  const target = await findTarget(path);
  const kind = target.path === undefined ? 'missing' : 'shown';
  if (readable === undefined) return throwIfDenied(target, { kind, path });
  const end = target.path ?? (await resolveMissing(path, linksMax));
  let failure: Error | undefined;
  for (const folder of readable) {
    const real = await findTarget(folder).catch((error: Error) => {
      failure ??= error;
    });
    if (real?.path === undefined || !isInsideFolder(end, real.path)) continue;
    return throwIfDenied(target, { kind, path: join(folder, relative(real.path, end)) });
  }
  // One of the folders in `readable` could not be read. The path may be in that folder.
  if (failure !== undefined) throw failure;
  return { kind: 'closed', path };
}

/** Follows all links of an absolute path, which need not exist. @throws NotStartedError for temporary errors. */
export const resolveLinks = async (path: string): Promise<string> =>
  (await findTarget(path)).path ?? resolveMissing(path, linksMax);

/**
 * The target of a path. `path` is undefined if the target does not exist or is not accessible. `denied`: the error if this process has no
 * permission to access the target.
 */
interface Target {
  readonly path?: string;
  readonly denied?: Error;
}

function throwIfDenied({ denied }: Target, visible: VisiblePath): VisiblePath {
  if (denied !== undefined) throw denied;
  return visible;
}

/** Follows all links of a path. @throws NotStartedError for temporary errors. */
async function findTarget(path: string): Promise<Target> {
  try {
    return { path: await realpath(path) };
  } catch (error) {
    if (isMissing(error)) return {};
    const denied = createTemporaryError(path, error);
    if (getErrorCode(error) === 'EACCES') return { denied };
    throw denied;
  }
}

/** Returns the path of a missing file after all symbolic links in it are resolved. */
async function resolveMissing(path: string, linksLeft: number): Promise<string> {
  const link = linksLeft > 0 ? await readlink(path).catch(() => undefined) : undefined;
  if (link !== undefined) return resolveMissing(resolve(dirname(path), link), linksLeft - 1);
  const parent = dirname(path);
  if (parent === path) return path;
  return join((await findTarget(parent)).path ?? (await resolveMissing(parent, linksLeft - 1)), basename(path));
}

const getErrorCode = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

/** Returns whether the error means that the file does not exist. Another try would then have the same result. */
export const isMissing = (error: unknown): boolean =>
  ['ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG'].includes(getErrorCode(error) ?? '');

/** Returns an error for a path that may be readable later. */
export const createTemporaryError = (path: string, cause: unknown): NotStartedError =>
  new NotStartedError(`${path} cannot be accessed at the moment (${getErrorCode(cause) ?? 'no reason given'})`, {
    cause,
  });
