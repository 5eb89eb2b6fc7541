import { type BigIntStats, type Dirent, lstatSync, readdirSync, statSync } from 'node:fs';
import { toStamp } from '../core/paths.js';
import type { Stamps } from '../core/resume.js';

/** Maximum number of files in a project that are compared. */
export const projectFilesMax = 100_000;
/** Git and Python write these folders when the person only looks at the project or imports from it. */
const skippedNames: ReadonlySet<string> = new Set(['.git', '__pycache__']);
/** An item cannot read such a file either. */
const unreachable: ReadonlySet<string | undefined> = new Set(['ENOENT', 'EACCES', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG']);

/** The files on which the results of a job may depend. All paths are absolute, and their folders are no links. */
export interface StampScope {
  readonly project: string | undefined;
  readonly programs: readonly string[];
  /** Folders of installed packages. */
  readonly packages: readonly string[];
  /** Files that do not count. */
  readonly exempt: ReadonlySet<string>;
}

/**
 * Returns undefined if the project has more than {@link projectFilesMax} files that count. The calls are synchronous, because that is several
 * times faster. @throws file system errors.
 */
export function readStamps(
  { project, programs, packages, exempt }: StampScope,
  filesMax = projectFilesMax,
): Stamps | undefined {
  // The file of the result does not exist yet when its job ends, so the mark does not depend on the walk.
  const stamps: Record<string, string | null> = Object.fromEntries([...exempt].map((path) => [path, null]));
  const add = (path: Buffer | string): boolean => {
    const name = path.toString();
    const stamp = exempt.has(name) ? null : readStamp(path);
    if (stamp !== undefined) stamps[name] = stamp;
    return stamp !== null;
  };
  let counted = 0;
  for (const path of project === undefined ? [] : walk(Buffer.from(project)))
    if (add(path) && ++counted > filesMax) return undefined;
  for (const folder of packages) for (const path of walk(Buffer.from(folder))) add(path);
  for (const path of programs) add(path);
  return stamps;
}

/** Lists files and links, and does not follow links to folders. Paths are bytes, because a name need not be valid UTF-8. */
function* walk(folder: Buffer): Generator<Buffer> {
  const entries: Dirent<Buffer>[] =
    tryRead(() => readdirSync(folder, { withFileTypes: true, encoding: 'buffer' })) ?? [];
  for (const entry of entries) {
    if (skippedNames.has(entry.name.toString())) continue;
    const path = Buffer.concat([folder, Buffer.from('/'), entry.name]);
    if (entry.isDirectory()) yield* walk(path);
    else if (entry.isFile() || entry.isSymbolicLink()) yield path;
  }
}

/** A link to a file has the stamp of that file. */
function readStamp(path: Buffer | string): string | undefined {
  const target = tryRead(() => statSync(path, { bigint: true }));
  const stats: BigIntStats | undefined =
    target?.isFile() === true ? target : tryRead(() => lstatSync(path, { bigint: true }));
  return stats && toStamp(stats);
}

/** Returns undefined if the path does not exist or is not accessible. @throws other file system errors. */
export function tryRead<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (unreachable.has((error as NodeJS.ErrnoException).code)) return undefined;
    throw error;
  }
}
