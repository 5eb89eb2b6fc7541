import { statfsSync } from 'node:fs';

/** Other machines must leave this much of a disk free (bytes), or a twentieth of a small disk. */
const reserveBytes = 256 * 1024 * 1024;

/** Returns the space that other machines may still use on the disk of a path (bytes). It can be negative. @throws file system errors. */
export function readSpareBytes(path: string): number {
  const { bavail, blocks, bsize, files, ffree } = statfsSync(path);
  if (files > 0 && ffree === 0) return -1;
  // Some file systems report no size.
  return blocks === 0 ? Infinity : bavail * bsize - Math.min(reserveBytes, (blocks * bsize) / 20);
}
