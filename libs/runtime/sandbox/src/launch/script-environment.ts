import { delimiter, dirname, isAbsolute, resolve } from 'node:path';
import { readEnvironment } from '@das/platform/basics';
import type { Command, LaunchContext } from './launcher.js';

/**
 * Sets the same hash seed on all nodes, so that `hash()` returns the same value for a text in all Python processes. A job cannot have its
 * own seed, because workers are forked from an interpreter that started before the job was known.
 */
export const pythonHashSeed = { PYTHONHASHSEED: '0' } as const;

/**
 * Options of an interpreter that runs scripts. The option `-I` would isolate the interpreter, but would also ignore PYTHONHASHSEED. The
 * other effects of `-I` are not needed: the environment has no other variable of Python, and `install_modules.py` removes the working
 * folder from `sys.path`.
 */
export const pythonOptions = ['-s', '-X', 'utf8'] as const;

/**
 * Many libraries and runtimes start one thread per core in every process, unless these variables are set. All slots together would then have far
 * more threads than cores. The first seven are those of joblib (`MAX_NUM_THREADS_VARS`).
 */
const threadVariables = [
  'OMP_NUM_THREADS',
  'OPENBLAS_NUM_THREADS',
  'MKL_NUM_THREADS',
  'BLIS_NUM_THREADS',
  'VECLIB_MAXIMUM_THREADS',
  'NUMBA_NUM_THREADS',
  'NUMEXPR_NUM_THREADS',
  'POLARS_MAX_THREADS',
  'RAYON_NUM_THREADS',
  'TOKIO_WORKER_THREADS',
  'JULIA_CPU_THREADS',
  'GOMAXPROCS',
  'LOKY_MAX_CPU_COUNT',
] as const;

/** Returns the variables with which libraries start this number of threads. */
export const createThreadEnvironment = (threads: number): Record<string, string> =>
  Object.fromEntries(threadVariables.map((name) => [name, String(threads)]));

/** Returns the variables by which the reaper finds the processes of a worker, and by which they find their GPUs. */
export const createWorkerMarks = ({ mark, gpus }: LaunchContext): Command['env'] => ({
  ...(gpus && { CUDA_VISIBLE_DEVICES: gpus.map(({ id }) => id).join(',') }),
  DAS_WORKER: mark,
});

/**
 * Returns the environment of a script. The interpreter's own folder comes first in PATH, so that a script finds the programs of its virtual
 * environment.
 */
export const createScriptEnvironment = (interpreter: string, place: LaunchContext): Command['env'] => ({
  PATH: `${dirname(interpreter)}:/usr/local/bin:/usr/bin:/bin`,
  LANG: 'C.UTF-8',
  ...createLibraryEnvironment(),
  ...pythonHashSeed,
  ...createThreadEnvironment(1),
  HOME: place.folder,
  TMPDIR: place.folder,
  ...createWorkerMarks(place),
});

/**
 * Returns the folders in LD_LIBRARY_PATH of this process. Programs outside of the system's folders, for example from `module load`, cannot
 * start without them. Omits relative entries, because they would refer to the folder of a script.
 */
export const listLibraryFolders = (): string[] =>
  (readEnvironment()['LD_LIBRARY_PATH'] ?? '')
    .split(delimiter)
    .filter((path) => isAbsolute(path))
    .map((path) => resolve(path));

/** Returns the variable that passes {@link listLibraryFolders} to a child process, or no variable if there are no such folders. */
export function createLibraryEnvironment(): Record<string, string> {
  const folders = listLibraryFolders();
  return folders.length === 0 ? {} : { LD_LIBRARY_PATH: folders.join(delimiter) };
}
