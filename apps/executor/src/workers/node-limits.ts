import { existsSync, mkdirSync, readFileSync, statfsSync } from 'node:fs';
import { totalmem } from 'node:os';
import process from 'node:process';
import { limits } from '@das/contracts';
import { type NodeLimits, listGpuAccess } from '@das/sandbox';
import type { ServiceContext } from '@das/platform';
import { findGpus } from '@das/platform/basics';
import { GpuAllocator } from '@das/workers';
import type { ExecutorConfig } from '../config.js';

const mib = 1024 * 1024;
const gib = 1024 * mib;
/** Memory that the node keeps for its services, Postgres, NATS and the system. The minimum is lower on a machine below 2 GiB. */
const memoryReserve = { share: 0.1, bytesMin: gib, bytesMax: 8 * gib };
/** Maximum number of processes and threads of a worker. */
const processesMax = 4_096;
/** Assumed size of a file system that reports none. */
const unknownDiskBytes = 1024 * gib;

export interface Machine {
  readonly memoryBytes: number;
  readonly diskBytes: number;
  /** The text of /proc/self/limits. A worker cannot exceed the hard limits of the node's process. */
  readonly processLimits: string;
}
type LimitSettings = Pick<ExecutorConfig, 'DAS_MEMORY_MB'>;

/** Returns the limits of this node. `folder` contains the folders of the workers, and is created if it is missing. @throws the system error. */
export function readNodeLimits(config: LimitSettings, folder: string): NodeLimits {
  mkdirSync(folder, { recursive: true });
  const { blocks, bsize } = statfsSync(folder);
  return toNodeLimits(config, {
    // The second value is the limit of the container or the service. Without a limit, it is 0 or undefined.
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
    diskBytes: blocks * bsize || unknownDiskBytes,
    processLimits: process.platform === 'linux' ? readFileSync('/proc/self/limits', 'utf8') : '',
  });
}

/** Returns the settings of the operator, or else what the machine has, less a reserve for the node. Sizes are whole MiB. */
export function toNodeLimits(config: LimitSettings, machine: Machine): NodeLimits {
  const { share, bytesMin, bytesMax } = memoryReserve;
  const reserve = Math.min(Math.max(share * machine.memoryBytes, bytesMin), bytesMax, machine.memoryBytes / 2);
  const memoryMb = config.DAS_MEMORY_MB ?? toMb(machine.memoryBytes - reserve);
  const diskMb = toMb(Math.max(machine.diskBytes - limits.freeDiskBytesMin, 0.9 * machine.diskBytes));
  const readHard = (name: string): number =>
    Number(new RegExp(`^Max ${name} +\\w+ +(\\d+)`, 'm').exec(machine.processLimits)?.[1] ?? Infinity);
  return {
    memoryBytes: mib * Math.min(memoryMb, toMb(readHard('data size'))),
    processes: Math.min(processesMax, readHard('processes')),
    fileBytes: mib * Math.min(diskMb, toMb(readHard('file size'))),
    scratchBytes: mib * diskMb,
    total: { memoryBytes: mib * memoryMb, diskBytes: mib * diskMb },
  };
}

const toMb = (bytes: number): number => Math.floor(bytes / mib);

/** Finds the GPUs of this node, and warns if their devices are missing. @throws ConfigError. */
export async function openGpus({ env, log }: Pick<ServiceContext, 'env' | 'log'>): Promise<GpuAllocator> {
  const gpus = await findGpus(env, (message) => log.warn({}, message));
  const missing = listGpuAccess(gpus).devices.filter((path) => !existsSync(path));
  if (missing.length > 0)
    log.warn(
      { missing },
      `CUDA will fail in scripts, because devices are missing: ${missing.join(', ')}; run nvidia-modprobe -u -c 0`,
    );
  return new GpuAllocator(gpus);
}
