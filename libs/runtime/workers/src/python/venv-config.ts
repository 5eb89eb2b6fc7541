import { constants } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isMissing, createTemporaryError, resolveVisiblePath } from '@das/sandbox';
import { toDescriptorPath } from '@das/kernel';
import { createOutsideLinkError, createNotVenvError } from './venv-errors.js';

/** The data from the file `pyvenv.cfg` that the node needs. */
export interface VenvConfig {
  /** The folder of the Python installation from which the environment was created. */
  readonly home: string;
  /** Identifies this version of the file. It changes when the file is written again. */
  readonly revision: readonly number[];
}

const name = 'pyvenv.cfg';
/** Maximum size of the file (bytes). The file that `python3 -m venv` writes has only a few hundred bytes. */
const bytesMax = 64 * 1024;
/** Maximum length of a path, including the final NUL. This is the kernel's constant PATH_MAX. */
const pathBytesMax = 4096;
/**
 * With these flags, `open` does not wait if the file is a named pipe. If the file is a terminal, it does not become the controlling
 * terminal of this process.
 */
const flags = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY;

/**
 * Reads at most 64 KiB of `pyvenv.cfg`. The node may be able to read files that scripts cannot read. So this function first checks whether
 * scripts may read the path. It checks the open file again, because another file may have replaced the first one.
 * @throws NodeIncompatibleError; NotStartedError for temporary errors.
 */
export async function readVenvConfig(folder: string, readable: readonly string[] | undefined): Promise<VenvConfig> {
  const path = join(folder, name);
  await checkReadable(path, folder, readable);
  const handle = await open(path, flags).catch((error: unknown) => {
    if (isMissing(error)) throw createNotVenvError(folder, `it has no ${name}`);
    // ENXIO means that the file is a socket.
    throw (error as NodeJS.ErrnoException).code === 'ENXIO'
      ? createNoFileError(folder)
      : createTemporaryError(path, error);
  });
  try {
    if (readable !== undefined) await checkReadable(toDescriptorPath(handle.fd), folder, readable);
    return await read(handle, folder).catch((error: unknown) => {
      throw (error as NodeJS.ErrnoException).syscall === undefined ? error : createTemporaryError(path, error);
    });
  } finally {
    await handle.close();
  }
}

/**
 * Returns the revision of a conda environment, or undefined if the folder is none. The folder conda-meta has a file for each package, so its
 * time changes with the packages.
 */
export async function findCondaRevision(
  folder: string,
  readable: readonly string[] | undefined,
): Promise<VenvConfig['revision'] | undefined> {
  const path = join(folder, 'conda-meta');
  if ((await resolveVisiblePath(path, readable)).kind !== 'shown') return undefined;
  const facts = await stat(path).catch(() => undefined);
  return facts?.isDirectory() === true ? [facts.ino, facts.mtimeMs] : undefined;
}

async function checkReadable(path: string, folder: string, readable: readonly string[] | undefined): Promise<void> {
  const { kind } = await resolveVisiblePath(path, readable);
  if (kind === 'missing') throw createNotVenvError(folder, `it has no ${name}`);
  if (kind === 'closed') throw createOutsideLinkError(`the ${name} of the virtual environment ${folder}`);
}

async function read(handle: FileHandle, folder: string): Promise<VenvConfig> {
  const facts = await handle.stat();
  if (!facts.isFile()) throw createNoFileError(folder);
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(bytesMax), 0, bytesMax, 0);
  const home = findHome(buffer.toString('utf8', 0, bytesRead)) ?? '/usr/bin';
  if (home.includes('\0') || Buffer.byteLength(home) >= pathBytesMax)
    throw createNotVenvError(folder, `the home in its ${name} is not a valid path`);
  return { home, revision: [facts.ino, facts.mtimeMs] };
}

function findHome(text: string): string | undefined {
  for (const line of text.split('\n')) {
    const at = line.indexOf('=');
    if (at < 0 || line.slice(0, at).trim().toLowerCase() !== 'home') continue;
    const value = line.slice(at + 1).trim();
    if (value !== '') return value;
  }
  return undefined;
}

const createNoFileError = (folder: string): Error => createNotVenvError(folder, `its ${name} is not a regular file`);
