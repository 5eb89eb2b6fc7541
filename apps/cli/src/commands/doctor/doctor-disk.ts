import { formatBytes } from '@das/kernel';
import { checkDiskSpace, diskNeededBytes, freeDiskBytes } from '@das/supervisor';
import { findExisting } from '../../output/destination/output-folder.js';
import type { Finding } from './finding.js';

/** Checks the disk space for the home folder of a cluster. The folder does not have to exist yet. */
export async function checkDisk(home: string): Promise<Finding[]> {
  const folder = findExisting(home);
  const free = await freeDiskBytes(folder);
  if (free === undefined) return [];
  const full = await checkDiskSpace(folder);
  if (full !== undefined) return [{ level: 'fault', what: 'disk', says: full }];
  const says = `${formatBytes(free)} free for ${home}`;
  if (free >= diskNeededBytes) return [{ level: 'ok', what: 'disk', says }];
  return [{ level: 'warning', what: 'disk', says: `${says}; a cluster needs ${formatBytes(diskNeededBytes)}` }];
}
