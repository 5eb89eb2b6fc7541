import type { BigIntStats } from 'node:fs';
import { type FileEntry, transferInputsMax } from '@das/contracts/file-protocol';
import { LRUCache } from 'lru-cache';
import { toInodeKey } from '@das/private-files';

/**
 * The files that a transfer folder gets only because their folder is named. A local item can write one for hours, as with `-o out`. So a host
 * may read the bytes that the file had when it was listed, although its version has changed. A local reader would get the same.
 */
export class Snapshots {
  readonly #files = new LRUCache<string, { readonly inode: string; readonly bytes: number }>({
    maxSize: 2 * transferInputsMax,
    sizeCalculation: () => 1,
  });

  add({ version, bytes }: FileEntry, stats: BigIntStats): void {
    this.#files.set(version, { inode: toInodeKey(stats), bytes });
  }

  /** Returns the listed size of a version (bytes), unless its file was replaced or has shrunk. */
  findSize(version: string, stats: BigIntStats): number | undefined {
    const file = this.#files.get(version);
    return file?.inode === toInodeKey(stats) && stats.size >= file.bytes ? file.bytes : undefined;
  }
}
