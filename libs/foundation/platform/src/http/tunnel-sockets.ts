import { openSync } from 'node:fs';
import { join } from 'node:path';
import { toDescriptorPath } from '@das/kernel';

/** Maximum length of the path of a Unix socket (bytes). It is 107 on Linux, and 103 on macOS. */
const socketPathBytesMax = 103;

/** The handles stay open until the process ends, because a client can connect again at any time. */
const handles = new Map<string, number>();

/**
 * Returns the path by which this process reaches a socket in the folder of the relay. A long folder is named by its handle.
 * @throws the system's error if a long folder cannot be opened.
 */
export function getTunnelSocket(folder: string, target: string): string {
  const path = join(folder, target);
  if (Buffer.byteLength(path) <= socketPathBytesMax) return path;
  const handle = handles.getOrInsertComputed(folder, () => openSync(folder, 'r'));
  return `${toDescriptorPath(handle)}/${target}`;
}
