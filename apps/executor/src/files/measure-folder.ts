import type { Stats } from 'node:fs';
import { type FileHandle, lstat, opendir, statfs } from 'node:fs/promises';
import { limits } from '@das/contracts';
import { ignoreMissing } from '@das/kernel';
import { outputFolder } from './collect-files.js';
import { depthMax, openFolder, toHandlePath } from './read-folder.js';

/** The disk space that the folder of a worker uses (bytes). */
export interface FolderUsage {
  /** False if a subfolder cannot be read or is nested too deeply. Its files are not counted. */
  isComplete: boolean;
  totalBytes: number;
  /** The space of everything except the output files. */
  scratchBytes: number;
  /** The size of the output files of each item, by the name of the item's folder. */
  readonly outputBytes: Map<string, number>;
}

/** Each file counts with at least this size, because even an empty file uses an inode (bytes). */
const fileBytesMin = 4_096;
/** Depth of the folder of an item, `output/N`. */
const outputDepth = 2;
const blockBytes = 512;
/** Number of inodes that the node keeps free for itself. */
const freeInodesMin = 10_000;
/** On a small disk, the reserve is at most this share. */
const reserveShareMax = 0.1;

/** Measures the folder of a worker while its script runs. Follows no link. */
export async function measureFolder(folder: string): Promise<FolderUsage> {
  const usage: FolderUsage = { isComplete: true, totalBytes: 0, scratchBytes: 0, outputBytes: new Map() };
  usage.isComplete = await visitEntries(Buffer.from(folder), [], ([top, item = '', inner], stats) => {
    const usedBytes = stats.blocks * blockBytes;
    const bytes = Math.max(fileBytesMin, stats.isFile() ? usedBytes / Math.max(1, stats.nlink) : usedBytes);
    usage.totalBytes += bytes;
    const isOutput = top === outputFolder && /^\d+$/.test(item) && (inner !== undefined || stats.isDirectory());
    if (!isOutput) usage.scratchBytes += bytes;
    else if (stats.isFile())
      usage.outputBytes.set(item, (usage.outputBytes.get(item) ?? 0) + Math.min(usedBytes, stats.size));
  });
  return usage;
}

/** Returns whether all entries were visited. */
async function visitEntries(
  path: Buffer,
  parents: readonly string[],
  visit: (names: readonly string[], stats: Stats) => void,
): Promise<boolean> {
  if (parents.length > depthMax + outputDepth) return false;
  let folder: FileHandle | undefined;
  let isComplete = true;
  try {
    folder = await openFolder(path);
    if (folder === undefined) return true;
    const here = toHandlePath(folder);
    // With this encoding, each character is one byte, so names that are not UTF-8 stay intact.
    for await (const { name } of await opendir(here, { encoding: 'latin1' })) {
      const entry = Buffer.concat([here, Buffer.from(name, 'latin1')]);
      const stats = await lstat(entry).catch(ignoreMissing);
      if (stats === undefined) continue;
      visit([...parents, name], stats);
      if (stats.isDirectory() && !(await visitEntries(entry, [...parents, name], visit))) isComplete = false;
    }
    return isComplete;
  } catch (error) {
    // The script can delete an entry at any time.
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  } finally {
    await folder?.close();
  }
}

/**
 * Returns the free space on the disk of a folder, as a multiple of the reserve that the node keeps for itself. Below 1, the reserve of
 * bytes or of inodes is partly used. Returns infinity if the system does not report the space.
 */
export async function measureReserve(folder: string): Promise<number> {
  const disk = await statfs(folder).catch(() => undefined);
  if (disk === undefined) return Infinity;
  const toMultiple = (free: number, all: number, reserve: number): number =>
    all === 0 ? Infinity : free / Math.min(reserve, all * reserveShareMax);
  return Math.min(
    toMultiple(disk.bavail, disk.blocks, limits.freeDiskBytesMin / disk.bsize),
    toMultiple(disk.ffree, disk.files, freeInodesMin),
  );
}
