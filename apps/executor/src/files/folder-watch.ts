import { readFile, readdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Cancel, type Clock, shareRuns } from '@das/kernel';
import type { EffectiveLimits, ExceededLimit, PooledWorker } from '@das/workers';
import { type FolderUsage, measureFolder, measureReserve } from './measure-folder.js';

const blockBytes = 512;

/**
 * Returns the space of the deleted files that a process and its descendants keep open on the disk of `folder` (bytes). Temporary files are
 * often of this kind. Skips processes that have exited or that this node may not inspect.
 */
export async function measureDeletedFiles(pid: number, folder: string): Promise<number> {
  const disk = (await stat(folder).catch(() => undefined))?.dev;
  const sizes = new Map<number, number>();
  const family = new Set([String(pid)]);
  for (const member of family) {
    for (const handle of await list(`/proc/${member}/fd`)) {
      const file = await stat(`/proc/${member}/fd/${handle}`).catch(() => undefined);
      if (file?.nlink === 0 && file.dev === disk) sizes.set(file.ino, file.blocks * blockBytes);
    }
    for (const thread of await list(`/proc/${member}/task`)) {
      const children = await readFile(`/proc/${member}/task/${thread}/children`, 'utf8').catch(() => '');
      for (const child of children.match(/\d+/g) ?? []) family.add(child);
    }
  }
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
}

const list = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);

/** Interval at which the free space is read (ms). A fast disk fills a third of the node's reserve in this time. */
const checkMs = 100;
/** A small disk has a small reserve. So the free space is read more often (ms) while it is between 1 and this multiple of the reserve. */
const nearReserve = { checkMs: 20, multiple: 5 };
/** Minimum interval between two measurements of a folder (ms). */
const pauseMsMin = 400;
/** The interval is at least this multiple of the last measurement's duration, so that a folder with many files costs little CPU time. */
const pauseFactor = 20;
/** Above this multiple of the reserve, no disk reaches the reserve within `pauseMsMin`. A small disk never exceeds it. */
const ampleMultiple = 10;
/**
 * A folder cannot grow much while the free space stays the same. So it is measured only after this time (ms), unless the free space changes
 * by this share of the reserve, which is at most 256 KiB.
 */
const quiet = { pauseMs: 4_000, change: 2 ** -12 };
/** The same for a folder that is at least `roomBytes` below its limits, on a disk with ample space. A node can have hundreds of them. */
const spacious = { pauseMs: 60_000, change: 2 ** -3, roomBytes: 2 ** 29 };
/** A worker whose folder is smaller is not the reason for a full disk (bytes). */
const harmlessBytes = 2 ** 20;

type WatchedWorker = Pick<PooledWorker, 'place' | 'items' | 'stopAtLimit'> & {
  readonly process: { readonly pid: number };
};
type FolderLimits = Pick<EffectiveLimits, 'scratchBytes' | 'outputFileBytes'>;

/** A process has one scratch folder for each of its nodes. */
const reserveMeters = new Map<string, () => Promise<number>>();

/** The folders of all workers are on one disk, so hundreds of them can share a measurement. */
function measureSharedReserve(folder: string): Promise<number> {
  const scratch = dirname(folder);
  const measure = reserveMeters.get(scratch) ?? shareRuns(() => measureReserve(scratch));
  reserveMeters.set(scratch, measure);
  return measure();
}

/** Returns the time until the free space is read again (ms). `reserve` is the free space as a multiple of the reserve. */
function choosePauseMs(reserve: number): number {
  if (reserve > ampleMultiple) return pauseMsMin;
  return reserve >= 1 && reserve < nearReserve.multiple ? nearReserve.checkMs : checkMs;
}

/**
 * Stops a worker whose files on disk exceed the limits of its job, or use the disk space that the node keeps for itself. The kernel has no
 * quota for a folder, so the folder is measured repeatedly. A script can exceed a limit between two measurements.
 */
export class FolderWatch {
  #reserve = Infinity;
  #totalBytes = 0;
  #dueMs: number;
  #isMeasuring = false;
  #measured = { atMs: -Infinity, reserve: 0 };

  constructor(
    private readonly worker: WatchedWorker,
    private readonly limits: FolderLimits,
    private readonly clock: Clock,
    private readonly disk = { measureFolder, measureReserve: measureSharedReserve, measureDeletedFiles },
  ) {
    this.#dueMs = clock.monotonic() + pauseMsMin;
  }

  /** Watches the worker, also between its parts, because threads of the script can continue to write. */
  start(): Cancel {
    let isWatching = true;
    const check = async (): Promise<void> => {
      await this.#checkReserve();
      const pauseMs = choosePauseMs(this.#reserve);
      // All watches wake at the same times, so they share the measurement.
      if (isWatching)
        cancel = this.clock.callAfter(Math.ceil(pauseMs - (this.clock.monotonic() % pauseMs)), () => void check());
    };
    let cancel = this.clock.callAfter(checkMs, () => void check());
    return () => {
      isWatching = false;
      cancel();
    };
  }

  async #checkReserve(): Promise<void> {
    this.#reserve = await this.disk.measureReserve(this.worker.place.folder);
    if (!this.#isMeasuring && (this.#reserve < 1 || this.#isDue(this.clock.monotonic()))) void this.#checkFolder();
  }

  #isDue(now: number): boolean {
    const roomBytes = Math.min(this.limits.scratchBytes, this.limits.outputFileBytes) - this.#totalBytes;
    const { pauseMs, change } = this.#reserve > ampleMultiple && roomBytes >= spacious.roomBytes ? spacious : quiet;
    const isQuiet = Math.abs(this.#reserve - this.#measured.reserve) < change;
    return now >= this.#dueMs && (!isQuiet || now >= this.#measured.atMs + pauseMs);
  }

  async #checkFolder(): Promise<void> {
    this.#isMeasuring = true;
    const { items, place, process } = this.worker;
    const startedMs = this.clock.monotonic();
    this.#measured = { atMs: startedMs, reserve: this.#reserve };
    const usage = await this.disk.measureFolder(place.folder);
    // This search reads many files in /proc, so it runs only if the disk is nearly full.
    if (this.#reserve < 1) usage.totalBytes += await this.disk.measureDeletedFiles(process.pid, place.folder);
    this.#dueMs = startedMs + Math.max(pauseMsMin, pauseFactor * (this.clock.monotonic() - startedMs));
    this.#isMeasuring = false;
    // Output files that were measured during an earlier part do not count for the current one.
    const exceeded = this.#findExceeded(usage, items === this.worker.items ? items : undefined);
    this.#totalBytes = usage.totalBytes;
    if (exceeded !== undefined) this.worker.stopAtLimit(exceeded);
  }

  #findExceeded(usage: FolderUsage, items: WatchedWorker['items']): ExceededLimit | undefined {
    for (const [name, bytes] of usage.outputBytes) {
      const item = Number(name);
      if (items !== undefined && item >= items.from && item < items.to && bytes > this.limits.outputFileBytes)
        return { limit: 'outputFiles', item };
    }
    if (usage.scratchBytes > this.limits.scratchBytes) return { limit: 'scratch' };
    // Other workers continue, because the database or another program can be the cause.
    const mayHaveGrown = !usage.isComplete || usage.totalBytes > Math.max(this.#totalBytes, harmlessBytes);
    return this.#reserve < 1 && mayHaveGrown ? { limit: 'disk' } : undefined;
  }
}
