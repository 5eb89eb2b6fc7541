// A folder of downloaded packages, each named by its checksum. It needs the build.
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../libs/foundation/atomic-fs/dist/index.js';
import { download } from '../../libs/launcher/binary-installer/dist/download.js';

/** Returns the content of an archive of lock.json, and downloads it into the folder if it is not there. */
export async function readCached(archive, folder) {
  const file = join(folder, archive.sha256);
  if (existsSync(file)) return readFileSync(file);
  const content = await download(archive, { env: process.env, onBytes: () => undefined });
  mkdirSync(folder, { recursive: true });
  await replaceFile(file, content, 0o644);
  return content;
}
