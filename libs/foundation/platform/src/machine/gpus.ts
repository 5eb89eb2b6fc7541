import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { getErrorMessage, startLimitMs } from '@das/kernel';
import { ConfigError, type Env } from '../config.js';
import { findProgram } from './find-program.js';

/** An NVIDIA GPU of this machine. */
export interface Gpu {
  /** The name for CUDA_VISIBLE_DEVICES. It is the UUID if that is known, because CUDA numbers only the GPUs that a sandbox shows. */
  readonly id: string;
  /** The path of its character device. */
  readonly device: string;
  /** Its folders in /sys. */
  readonly folders: readonly string[];
}

/** A GPU with the number that `nvidia-smi` shows. */
interface ListedGpu extends Gpu {
  readonly number: string;
}

const gpusMax = 64;

/**
 * Returns the GPUs from the first available source: DAS_GPUS, CUDA_VISIBLE_DEVICES, or `nvidia-smi`. `warn` receives the
 * reason why GPUs of the last two sources are not used.
 * @throws ConfigError if DAS_GPUS names a GPU that the machine does not have, or if `nvidia-smi` cannot confirm its GPUs.
 */
export async function findGpus(env: Env, warn: (message: string) => void): Promise<Gpu[]> {
  const chosen = env['DAS_GPUS'] || undefined;
  const names = (chosen ?? env['CUDA_VISIBLE_DEVICES'])?.split(',').map((name) => name.trim());
  if (names !== undefined && /^(none|-1|NoDevFiles|)$/.test(names.join())) return [];
  try {
    const listed = await listGpus(env);
    if (names === undefined) return listed ?? [];
    const gpus = selectGpus(names, listed);
    // A shell profile can set CUDA_VISIBLE_DEVICES on machines that have no GPU.
    const missing = chosen === undefined && listed === undefined && gpus.find(({ device }) => !existsSync(device));
    if (missing) throw new Error(`CUDA_VISIBLE_DEVICES names GPU ${missing.id}, but ${missing.device} does not exist`);
    return gpus;
  } catch (error) {
    if (chosen !== undefined) throw new ConfigError([{ variable: '--gpu-ids', message: getErrorMessage(error) }]);
    warn(`no GPUs are used: ${getErrorMessage(error)}`);
    return [];
  }
}

/** Finds GPUs by their number or the start of their UUID. Without a list, every number counts as a GPU. */
function selectGpus(names: readonly string[], listed: readonly ListedGpu[] | undefined): Gpu[] {
  const known = listed ?? Array.from({ length: gpusMax }, (_, n) => createGpu(String(n)));
  const gpus = names.map((name) => {
    const [gpu, other] = known.filter(
      ({ id, number }) => name === number || (/^GPU-/.test(name) && id.startsWith(name)),
    );
    if (gpu !== undefined && other === undefined) return gpu;
    const expected = listed === undefined ? 'numbers such as 0,1' : listed.map(({ number }) => number).join(',');
    throw new Error(`${JSON.stringify(name)} is not a GPU of this machine; use ${expected || 'none'}`);
  });
  return [...new Set(gpus)];
}

const createGpu = (number: string): ListedGpu => ({ number, id: number, device: `/dev/nvidia${number}`, folders: [] });

/** Returns undefined if `nvidia-smi` is not installed. */
async function listGpus(env: Env): Promise<ListedGpu[] | undefined> {
  const program = findProgram('nvidia-smi', env['PATH']);
  if (program === undefined) return undefined;
  const args = ['--query-gpu=index,uuid,pci.bus_id', '--format=csv,noheader'];
  const { stdout } = await promisify(execFile)(program, args, { timeout: startLimitMs, killSignal: 'SIGKILL' }).catch(
    (error: Error & { stdout?: string }) => {
      throw new Error(`nvidia-smi failed: ${error.stdout?.trim().split('\n')[0] || error.message}`, { cause: error });
    },
  );
  const rows = stdout.matchAll(/^(\d+), (GPU-[\w-]+), [\da-f]*([\da-f]{4}:[\da-f:.]+)$/gim);
  return Promise.all([...rows].map(([, number = '', id = '', bus = '']) => describeGpu(number, id, bus.toLowerCase())));
}

async function describeGpu(number: string, id: string, bus: string): Promise<ListedGpu> {
  const driver = `/proc/driver/nvidia/gpus/${bus}`;
  // The number of the device often differs from the number that `nvidia-smi` shows.
  const information = await readFile(`${driver}/information`, 'utf8').catch(() => '');
  const minor = /^Device Minor:\s*(\d+)/m.exec(information)?.[1] ?? number;
  return { number, id, device: `/dev/nvidia${minor}`, folders: [`/sys/bus/pci/devices/${bus}`] };
}
