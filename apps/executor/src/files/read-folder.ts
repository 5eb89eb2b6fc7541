import { closeSync, constants, fstatSync, openSync, opendirSync } from 'node:fs';
import { type FileHandle, open, readlink } from 'node:fs/promises';
import { decodeFileName } from '@das/bundles';
import { yieldTurn } from '@das/platform/basics';
import { toDescriptorPath } from '@das/kernel';

/** A file in a folder that a script controls. */
export interface FoundFile {
  /** The path relative to the folder, with `/` as the separator. */
  readonly path: string;
  /** The descriptor. It is open until the next file is read. */
  readonly fd: number;
  /** A path of the file through the handle of its folder. It is valid until the next file is read. */
  readonly entry: Buffer;
  /** Size when the file was opened (bytes). */
  readonly bytes: number;
  readonly executable: boolean;
}

/** An entry that is neither a folder nor a regular file of the script. */
export interface SkippedEntry {
  readonly path: string;
  /** Set if the entry is a symbolic link. */
  readonly target: string | undefined;
}

interface ReadOptions {
  /**
   * The user account of the script. Files of other users are ignored. Otherwise the script could create a hard link to a file that it cannot
   * read, and receive its content.
   */
  readonly owner: number | undefined;
  /** Maximum number of entries of any kind, in all subfolders together. */
  readonly entriesMax?: number;
  /** Called for each link and special file. */
  readonly onSkipped?: (entry: SkippedEntry) => void;
}

/** Listing and sorting millions of names would stop the node for seconds. */
const defaultEntriesMax = 100_000;
/** Maximum depth of the folders. Each open folder needs a file descriptor. */
export const depthMax = 64;
/**
 * With these flags, `open` fails if the last part of the path is a link. If the file is a named pipe, `open` does not wait for another
 * process.
 */
const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
/** Errors of entries that are not files: links, sockets, and entries that the script has just deleted. */
const ignored = new Set(['ELOOP', 'ENXIO', 'ENOENT', 'ENOTDIR']);

/**
 * Yields the regular files in a folder and its subfolders, ordered by name. `names` is the path of the folder below `root`.
 * The script can change everything below `root` at the same time. So each entry is opened relative to the handle of its folder, and links
 * are not followed.
 * @throws the system error if a file cannot be read; RangeError if the folders are nested too deeply, or have too many entries.
 */
export async function* readFolder(
  root: string | Buffer,
  [name, ...names]: readonly string[],
  options: ReadOptions,
): AsyncGenerator<FoundFile, void> {
  const fd = await openEntry(root, flags | constants.O_DIRECTORY).catch(ignoreOthers);
  if (fd === undefined) return;
  try {
    if (name === undefined) yield* readEntries(fd, '', { ...options, listed: 0 }, 0);
    else yield* readFolder(Buffer.concat([toHandlePath({ fd }), Buffer.from(name)]), names, options);
  } finally {
    closeSync(fd);
  }
}

async function* readEntries(
  folder: number,
  prefix: string,
  options: ReadOptions & { listed: number },
  depth: number,
): AsyncGenerator<FoundFile, void> {
  if (depth > depthMax) throw new RangeError(`its folders are nested more than ${depthMax} levels deep`);
  const { owner, onSkipped, entriesMax = defaultEntriesMax } = options;
  const here = toHandlePath({ fd: folder });
  const names = listNames(here, entriesMax - options.listed + 1);
  options.listed += names.length;
  if (options.listed > entriesMax) throw new RangeError(`its folders have more than ${entriesMax} entries`);
  for (const name of names.sort((a, b) => Buffer.compare(a, b))) {
    const entry = Buffer.concat([here, name]);
    const path = `${prefix}${decodeFileName(name)}`;
    const fd = await openEntry(entry, flags).catch(ignoreOthers);
    if (fd === undefined) {
      onSkipped?.({ path, target: await readlink(entry).catch(() => undefined) });
      continue;
    }
    try {
      const stats = fstatSync(fd);
      if (stats.isDirectory()) yield* readEntries(fd, `${path}/`, options, depth + 1);
      else if (stats.isFile() && (owner === undefined || stats.uid === owner))
        yield { path, fd, entry, bytes: stats.size, executable: (stats.mode & 0o100) !== 0 };
      else onSkipped?.({ path, target: undefined });
    } finally {
      closeSync(fd);
    }
  }
}

/** Other tasks of the node can run after this number of opened entries. */
const entriesPerTurn = 100;
let entriesOpened = 0;

/** The calls are synchronous. New files are in the kernel's cache, so the thread pool would take more CPU time than the calls. */
async function openEntry(path: string | Buffer, flags: number): Promise<number> {
  if (++entriesOpened % entriesPerTurn === 0) await yieldTurn();
  return openSync(path, flags);
}

/** Returns the names in a folder, but at most `max` of them. */
function listNames(path: Buffer, max: number): Buffer[] {
  const names: Buffer[] = [];
  // Names need not be UTF-8. The types of Node.js lack this encoding for `opendir`.
  const folder = opendirSync(path, { encoding: 'buffer' as BufferEncoding });
  try {
    for (let entry; names.length < max && (entry = folder.readSync());) names.push(entry.name as unknown as Buffer);
    return names;
  } finally {
    folder.closeSync();
  }
}

/** Returns a handle that the caller must close. It refers to the same file, even if the script has replaced its name. */
export const reopenFile = ({ fd }: FoundFile): Promise<FileHandle> => open(toDescriptorPath(fd), constants.O_NONBLOCK);

/** Returns a short path of an open folder, with a final `/`. Node.js has no function that opens a file relative to a folder. */
export const toHandlePath = ({ fd }: Pick<FileHandle, 'fd'>): Buffer => Buffer.from(`${toDescriptorPath(fd)}/`);

/** Opens a folder. Returns undefined if `path` is a link or no folder. @throws the system error. */
export const openFolder = (path: string | Buffer): Promise<FileHandle | undefined> =>
  open(path, flags | constants.O_DIRECTORY).catch(ignoreOthers);

function ignoreOthers(error: unknown): undefined {
  if (!ignored.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
}
