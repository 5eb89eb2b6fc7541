import { statfs } from 'node:fs/promises';
import { Fault, limits } from '@das/contracts';
import { formatBytes } from '@das/kernel';

export interface DiskSpaceOptions {
  /** A folder on the disk. */
  readonly folder: string;
  /** Space that must remain free on the disk (bytes). @default limits.freeDiskBytesMin */
  readonly freeBytesMin?: number | undefined;
  /** Deletes unused files until about `bytes` more bytes are free. */
  readonly makeRoom: (bytes: number) => Promise<void>;
}

/** Reserves disk space for each write, so that concurrent writes cannot fill the disk together. */
export class DiskSpace {
  /** Number of bytes that running writes have reserved and not yet written. */
  #reserved = 0;

  constructor(private readonly options: DiskSpaceOptions) {}

  /**
   * Reserves `bytes` bytes while `write` runs. After `write` has written a piece, it should call `onWritten` with the size of the piece.
   * Otherwise the piece counts twice: as reserved and as used space.
   * @throws Fault OBJECTS_FULL if the disk has not enough space; an error of `write`.
   */
  async use<T>(bytes: number, write: (onWritten: (bytes: number) => void) => Promise<T>): Promise<T> {
    await this.#reserve(bytes);
    let left = bytes;
    const release = (written: number): void => {
      left -= written;
      this.#reserved -= written;
    };
    try {
      return await write(release);
    } finally {
      release(left);
    }
  }

  async #reserve(bytes: number): Promise<void> {
    const { folder, freeBytesMin = limits.freeDiskBytesMin, makeRoom } = this.options;
    for (const isLast of [false, true]) {
      const { bavail, bsize } = await statfs(folder);
      const free = bavail * bsize;
      const missing = this.#reserved + bytes + freeBytesMin - free;
      if (missing <= 0) break;
      if (isLast)
        throw new Fault(
          'OBJECTS_FULL',
          `a file of ${formatBytes(bytes)} does not fit on the disk of ${folder}: ${formatBytes(free)} are free`,
          { hint: `free some space on the disk; DAS leaves ${formatBytes(freeBytesMin)} free` },
        );
      await makeRoom(missing);
    }
    this.#reserved += bytes;
  }
}
