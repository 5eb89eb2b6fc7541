import { statfs } from 'node:fs/promises';
import { formatBytes } from '@das/kernel';

/** Free space below which the disk counts as full (bytes). With less space, Postgres soon fails to write. */
const diskFullBytes = 64 * 1024 * 1024;
/** Free space that a cluster needs to start (bytes). */
export const diskNeededBytes = 500 * 1024 * 1024;

/**
 * Returns how many bytes an ordinary user can still write to the disk of a folder. Returns undefined if the folder does not exist or the
 * system does not report the space.
 */
export async function freeDiskBytes(folder: string): Promise<number | undefined> {
  const disk = await statfs(folder).catch(() => undefined);
  return disk && disk.bavail * disk.bsize;
}

/** Returns a message for the user if the disk of a folder is full. Otherwise returns undefined. */
export async function checkDiskSpace(folder: string): Promise<string | undefined> {
  const free = await freeDiskBytes(folder);
  if (free === undefined || free >= diskFullBytes) return undefined;
  return `the disk of ${folder} is full (${formatBytes(free)} free), so jobs are paused; they continue when there is free space`;
}
