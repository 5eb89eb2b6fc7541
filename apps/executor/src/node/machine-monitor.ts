import { readFileSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { cpus, freemem, totalmem } from 'node:os';
import type { MachineLoad } from '@das/contracts';
import type { Clock } from '@das/kernel';

/** Pause between two readings of the free disk space (ms). */
const diskPauseMs = 5_000;

interface CpuTimes {
  readonly busy: number;
  readonly all: number;
}

/** Measures the load of this machine. The processor load is the average since the previous measurement. */
export class MachineMonitor {
  readonly #startedAt: number;
  #last = readCpuTimes();

  #readDiskAt = -Infinity;
  #disk: Pick<MachineLoad, 'diskBytes' | 'diskAllBytes'> = {};

  constructor(
    private readonly clock: Clock,
    private readonly folder: string,
  ) {
    this.#startedAt = clock.monotonic();
  }

  measure(): MachineLoad {
    const before = this.#last;
    const now = (this.#last = readCpuTimes());
    const memoryAllBytes = totalmem();
    void this.#readDisk();
    return {
      cpu: computeShare(before, now),
      memoryBytes: memoryAllBytes - freemem(),
      memoryAllBytes,
      ...this.#disk,
      upMs: this.clock.monotonic() - this.#startedAt,
    };
  }

  /**
   * Reads the free disk space in the background, because a network file system can take long to reply. The next measurement contains the
   * value.
   */
  async #readDisk(): Promise<void> {
    if (this.clock.monotonic() < this.#readDiskAt) return;
    this.#readDiskAt = Infinity;
    const disk = await statfs(this.folder).catch(() => undefined);
    this.#readDiskAt = this.clock.monotonic() + diskPauseMs;
    if (disk !== undefined)
      this.#disk = { diskBytes: disk.bavail * disk.bsize, diskAllBytes: disk.blocks * disk.bsize };
  }
}

/**
 * Returns the share of the processor time that was in use between two readings. Returns 0 if no time has passed on the processor's clock.
 */
export function computeShare(before: CpuTimes, now: CpuTimes): number {
  const all = now.all - before.all;
  return all <= 0 ? 0 : Math.min(1, Math.max(0, (now.busy - before.busy) / all));
}

/** On Linux, `cpus()` also reads the model and the frequency of each core, which takes much longer. */
function readCpuTimes(): CpuTimes {
  try {
    const [line = ''] = readFileSync('/proc/stat', 'latin1').split('\n', 1);
    const [user = 0, nice = 0, sys = 0, idle = 0, , irq = 0] = line.split(/ +/).slice(1).map(Number);
    return { busy: user + nice + sys + irq, all: user + nice + sys + irq + idle };
  } catch {
    return readPortableCpuTimes();
  }
}

function readPortableCpuTimes(): CpuTimes {
  const times = cpus().map((cpu) => cpu.times);
  const idle = times.reduce((sum, time) => sum + time.idle, 0);
  const all = times.reduce((sum, { user, nice, sys, irq, idle }) => sum + user + nice + sys + irq + idle, 0);
  return { busy: all - idle, all };
}
