// Installs and starts the programs that bench/peers.mjs needs for the other products.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { findProgram } from '../../libs/foundation/platform/dist/basics.js';
import { freePort } from '../../libs/launcher/embedded-servers/dist/index.js';
import { installWithApt } from '../../tools/test/install-with-apt.mjs';
import { measuredEnv } from '../lib/processes.mjs';

const run = promisify(execFile);
export const python = '/usr/bin/python3';

/** Programs of the other products, with their Debian packages. The package of a Python module is `python3-` and its name. */
const packages = { parallel: 'parallel', 'redis-server': 'redis-server' };
const modules = ['distributed', 'celery', 'redis'];
/** Packages from conda-forge. Debian has no Ray, and its Dask is years old. They are installed only if micromamba is available. */
const condaPackages = ['python=3.11', 'ray-core', 'distributed'];

/** Imports a Python module, and resolves with its version. Rejects if the module is missing. */
export const readModuleVersion = (name, program = python) =>
  run(program, ['-c', `import ${name}; print(${name}.__version__)`]);

/** Installs the missing Debian packages. @throws Error with the names of the packages if this fails. */
export async function installPeers() {
  const missing = Object.keys(packages).filter((program) => findProgram(program) === undefined);
  const names = missing.map((program) => packages[program]);
  for (const name of modules) await readModuleVersion(name).catch(() => names.push(`python3-${name}`));
  if (names.length > 0 && !installWithApt(names)) throw new Error(`install the Debian packages ${names.join(', ')}`);
}

/** Installs the packages from conda-forge, unless the folder has them. Resolves with their Python, or with undefined without micromamba. */
async function installConda(folder) {
  const program = join(folder, 'bin', 'python');
  if (existsSync(program)) return program;
  const micromamba = findProgram('micromamba');
  if (micromamba === undefined) return undefined;
  await run(micromamba, ['create', '--yes', '--prefix', folder, '--channel', 'conda-forge', ...condaPackages]);
  return program;
}

/**
 * Starts Redis for Celery, and installs Ray and Dask in `condaFolder`, or in a temporary folder if it is empty. Calls `use` with the
 * environment for the programs in this folder, and with the Python that has Ray, if there is one. Then stops Redis and removes the
 * temporary folder.
 */
export async function withServers(condaFolder, use) {
  const folder = await mkdtemp(join(tmpdir(), 'das-peers-'));
  // The workers of DAS Node run as other users, and read the texts of the word count.
  await chmod(folder, 0o755);
  const port = String(await freePort());
  const args = ['--port', port, '--bind', '127.0.0.1', '--save', '', '--dir', folder];
  // Ctrl-C must not reach Redis, because Celery cannot shut down without it.
  const redis = spawn(findProgram('redis-server'), args, {
    stdio: ['ignore', 'ignore', 'inherit'],
    cwd: folder,
    detached: true,
  });
  try {
    const env = { ...measuredEnv, PEERS_REDIS: `redis://127.0.0.1:${port}`, PEERS_FOLDER: folder };
    return await use(env, await installConda(resolve(condaFolder || join(folder, 'conda'))));
  } finally {
    redis.kill();
    await (redis.exitCode ?? redis.signalCode ?? once(redis, 'exit'));
    await rm(folder, { recursive: true, force: true });
  }
}
