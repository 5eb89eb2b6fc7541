import { accessSync, constants } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '../core/replay/dry-run.js';
import { type Inspector, getKind } from './inspector.js';
import { listNames } from './reader.js';
import { actOn, getCode } from './refusal.js';
import type { Walker } from './walker.js';

/** Returns the disk as the check of a log sees it. `staged` has the staged files of that log. Its methods throw RefusalError. */
export function openDisk(inspector: Inspector, walker: Walker, staged: ReadonlySet<string>): Disk {
  return {
    inspect(path) {
      const { zone, secret, stats, error } = actOn(path, () => inspector.inspect(walker, path, true));
      const entry = stats && {
        kind: getKind(stats),
        links: Number(stats.nlink),
        device: Number(stats.dev),
        mode: Number(stats.mode) & 0o7777,
        version: inspector.toVersion(stats),
        isOwn: inspector.isOwn(stats),
        identity: { inode: `${stats.ino}`, bytes: `${stats.size}`, modifiedNs: `${stats.mtimeNs}` },
      };
      return { zone, secret, entry, error };
    },
    list: (folder) => actOn(folder, () => listNames(walker, folder)).filter((name) => !staged.has(join(folder, name))),
    findDenial(path) {
      try {
        return void accessSync(walker.locate(path), constants.W_OK);
      } catch (error) {
        return getCode(error);
      }
    },
  };
}
