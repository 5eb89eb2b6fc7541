import { accessSync, constants, readSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { encodeExactly } from '@das/bundles';
import { createId, readSpareBytes } from '@das/platform/basics';
import { stagedPrefix } from '@das/path-rules';
import { getName } from '@das/kernel';
import type { Disk } from '../core/dry-run.js';
import { type Inspector, getKind } from './inspector.js';
import { listNames } from './reader.js';
import { actOn, getCode } from './fallback.js';
import { Walker } from './walker.js';

const nameBytesMax = 255;
/** The usual space for a folder, a link, or a single byte of a file. */
export const blockBytes = 4_096;

/** Two mounts can have one device. The kernel compares them before it finds that the source is missing. */
function areApart(walker: Walker, one: string, other: string): boolean {
  const name = stagedPrefix + createId();
  const second = new Walker();
  try {
    renameSync(`${walker.enter(one)}/${name}`, `${second.enter(other)}/${name}`);
    return false;
  } catch (error) {
    return getCode(error) === 'EXDEV';
  } finally {
    second.close();
  }
}

/** Returns the disk as the check of a log sees it. `staged` has the staged files of that log. Its methods throw FallbackError. */
export function openDisk(inspector: Inspector, walker: Walker, staged: ReadonlySet<string>): Disk {
  let folderBytes = 0;
  return {
    inspect(path) {
      // The kernel does not report this below a folder that is still missing.
      const isTooLong = encodeExactly(getName(path)).length > nameBytesMax;
      const { zone, secret, stats, error } = actOn(path, () => inspector.look(walker, path, true));
      const entry = stats && {
        kind: getKind(stats),
        links: Number(stats.nlink),
        device: Number(stats.dev),
        mode: Number(stats.mode) & 0o7777,
        version: inspector.toVersion(stats),
        isOwn: inspector.isOwn(stats),
        identity: { inode: `${stats.ino}`, bytes: `${stats.size}`, modifiedNs: `${stats.mtimeNs}` },
      };
      return { zone, secret, entry, error: isTooLong ? 'ENAMETOOLONG' : error };
    },
    list: (folder) => actOn(folder, () => listNames(walker, folder)).filter((name) => !staged.has(join(folder, name))),
    areApart: (one, other) => one !== other && areApart(walker, one, other),
    isFull: (folder) => actOn(folder, () => readSpareBytes(walker.enter(folder)) < (folderBytes += blockBytes)),
    beginsWith(path, text) {
      const head = Buffer.alloc(text.length);
      const read = (descriptor: number): number => readSync(descriptor, head, 0, head.length, 0);
      return (
        head.toString(
          'latin1',
          0,
          actOn(path, () => walker.open(path, constants.O_RDONLY, read)),
        ) === text
      );
    },
    findDenial(path) {
      try {
        return void accessSync(walker.locate(path), constants.W_OK);
      } catch (error) {
        return getCode(error);
      }
    },
  };
}
