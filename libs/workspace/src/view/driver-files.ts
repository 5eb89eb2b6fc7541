import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { findProgram, readEnvironment } from '@das/platform/basics';
import { createLibraryEnvironment } from '@das/sandbox';

/** The libraries that must have the version of the kernel module. The CUDA toolkit is the submitter's. */
const driverLibrary = /^lib(cuda|cudadebugger|nvcuvid|nvoptix|nvidia-[\w-]+)\.so(\.|$)/;
/** The folders in which distributions, containers and WSL have the driver. */
const systemFolders = [
  '/usr/lib/x86_64-linux-gnu',
  '/usr/lib/aarch64-linux-gnu',
  '/usr/lib64',
  '/usr/lib',
  '/usr/local/nvidia/lib64',
  '/usr/lib/wsl/lib',
  '/run/opengl-driver/lib',
];

/** Returns the paths of the node's GPU driver by their file names. */
export async function findDriverFiles(): Promise<Map<string, string>> {
  // The toolkit has libraries with the same names in `stubs`, which serve only the linker.
  const chosen = (createLibraryEnvironment()['LD_LIBRARY_PATH']?.split(':') ?? []).filter(
    (path) => !path.endsWith('/stubs'),
  );
  const files = new Map<string, string>();
  for (const folder of [...chosen, ...systemFolders]) {
    const names = await readdir(folder).catch(() => []);
    for (const name of names.filter((one) => driverLibrary.test(one) && !files.has(one)))
      if (existsSync(join(folder, name))) files.set(name, join(folder, name));
  }
  const tool = findProgram('nvidia-smi', readEnvironment()['PATH']);
  return tool === undefined ? files : files.set('nvidia-smi', tool);
}
