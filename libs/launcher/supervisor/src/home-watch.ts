import { readdir, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { getServerLog, serverNames } from '@das/cluster-home';
import { type Cancel, type Clock, formatBytes, getErrorMessage } from '@das/kernel';
import { rotateLog } from '@das/embedded-servers';

const checkIntervalMs = 10_000;

export interface HomeWatchOptions {
  readonly home: string;
  readonly clock: Clock;
  /** Receives messages for the user. */
  readonly note: (message: string) => void;
  /** Writes the state of the cluster again if the last write failed. */
  readonly saveState: () => Promise<void>;
  /** Maximum size of a log (bytes). @default 16 MiB */
  readonly logBytesMax?: number;
}

/** Monitors the disk of a running cluster. Limits the size of its logs and reports a full disk. */
export class HomeWatch {
  #stop: Cancel = () => undefined;
  #isChecking = false;
  #notice: string | undefined;

  constructor(private readonly options: HomeWatchOptions) {}

  start(): void {
    this.#stop = this.options.clock.callEvery(checkIntervalMs, () => void this.check());
  }
  stop(): void {
    this.#stop();
  }

  /** Runs all checks once. Never throws. */
  async check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    const { home, logBytesMax, note } = this.options;
    try {
      // If rotating a log fails because the disk is full, the log cannot grow either. So it is sufficient to try again at the next check.
      for (const log of await findLogs(home)) await rotateLog(log, logBytesMax).catch(() => undefined);
      await this.#checkDisk();
      await this.options.saveState();
    } catch (thrown) {
      note(`a check of ${home} failed: ${getErrorMessage(thrown)}`);
    }
    this.#isChecking = false;
  }

  async #checkDisk(): Promise<void> {
    const { home, note } = this.options;
    const notice = await checkDiskSpace(home);
    if (notice !== undefined && this.#notice === undefined) note(notice);
    if (notice === undefined && this.#notice !== undefined) note(`the disk of ${home} has free space again`);
    this.#notice = notice;
  }
}

async function findLogs(home: string): Promise<string[]> {
  const names = await readdir(join(home, 'log')).catch(() => []);
  const logs = names.filter((name) => name.endsWith('.log')).map((name) => join(home, 'log', name));
  return [...new Set([...logs, ...serverNames.map((name) => getServerLog(home, name))])];
}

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
