import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { locateFile } from '@das/kernel/installation';
import { StartError, getInstallFolder, unlessAborted } from '@das/platform/basics';
import type { Lock, Pin } from './core/pins.js';
import type { InstallOptions } from './install.js';

/** A program that runs from any folder, on any Linux of this architecture with glibc 2.28. */
export interface PortableProgram {
  /** Begins with the name of the program, and changes with its content. */
  readonly id: string;
  readonly folder: string;
  /** The paths in `folder` that a copy needs. */
  readonly paths: readonly string[];
}

/** Returns the pinned build of a program for this machine, if lock.json has one. */
export function findPin(name: string): Pin | undefined {
  const lock = JSON.parse(readFileSync(locateFile('libs/launcher/binary-installer/lock.json'), 'utf8')) as Lock;
  return process.platform === 'linux' ? lock[process.arch]?.[name] : undefined;
}

/** Calls of one process take turns, so that eight hosts cause one download. */
let lastInstallation: Promise<unknown> = Promise.resolve();

/**
 * Downloads and installs the programs that are not installed yet.
 * @throws StartError; the reason of the signal.
 */
export async function installPrograms(pins: readonly Pin[], options: InstallOptions): Promise<void> {
  const folder = getInstallFolder(options.env);
  const listMissing = (): Pin[] => pins.filter(({ id }) => !existsSync(join(folder, id)));
  if (listMissing().length === 0) return;
  // The libraries for downloads and archives load only here.
  const { installPins } = await import('./install.js');
  const before = lastInstallation;
  const { signal } = options;
  const installation = before.then(() =>
    signal?.aborted || listMissing().length === 0 ? undefined : installPins(listMissing(), folder, options),
  );
  lastInstallation = installation.catch(() => undefined);
  await unlessAborted(signal, before, () => signal?.reason as Error);
  await installation;
  signal?.throwIfAborted();
}

/**
 * Returns the folder with `bin/node` or `bin/python3` of conda-forge, and downloads it first if it is missing.
 * @throws StartError; the reason of the signal.
 */
export async function providePortableProgram(
  name: 'node' | 'python',
  options: InstallOptions,
): Promise<PortableProgram> {
  const pin = findPin(name);
  if (pin === undefined)
    throw new StartError(`there is no download of ${name} for ${process.platform} on ${process.arch}`, {
      hint: `install ${name} on the other machine`,
    });
  await installPrograms([pin], options);
  return { id: pin.id, folder: join(getInstallFolder(options.env), pin.id), paths: ['bin', 'lib'] };
}
