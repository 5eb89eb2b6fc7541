// Installs a build of DAS Node, and runs its cluster with the commands that a user types.
import { mkdir, readFile, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { measuredEnv, run, start } from '../lib/processes.mjs';

/** Number of slots of a node, and of processes of a limit. */
export const slots = 2;

/**
 * Packs the clone `source` and installs the package below `place.cwd`. If `source` is a file, it is used as the launcher instead.
 * Resolves with the launcher.
 */
export async function installBuild(name, source, place) {
  const folder = join(place.cwd, name);
  await mkdir(folder);
  let das = resolve(source);
  if ((await stat(das)).isDirectory()) {
    const withCertificates = { ...place, env: process.env };
    const output = await run([process.execPath, join(das, 'tools/package/pack.mjs'), folder], withCertificates);
    const tarball = output.trim().split('\n').at(-1);
    await run(['npm', 'install', '--global', '--offline', '--prefix', folder, tarball], withCertificates);
    das = join(folder, 'bin/das');
  }
  const env = { ...measuredEnv, DAS_SLOTS: String(slots) };
  const help = await run([das, 'run', '--help'], { ...place, env });
  // A build without this flag has only sandbox jobs, and rejects the policy.
  const policy = help.includes('--sandbox') ? { DAS_INITIAL_CONFIG: 'sandbox=on' } : {};
  return { name, das, folder, env: { ...env, ...policy } };
}

/** Runs `das up` or `das join` in the foreground, so that all its processes are descendants of this one. */
async function startMachine(build, words, home, place) {
  const env = { ...build.env, DAS_HOME: join(build.folder, home) };
  const machine = start([build.das, ...words], { ...place, env });
  try {
    while (!/^ready/.test(await machine.readLine()));
    return { ...machine, env };
  } catch (error) {
    await machine.stop();
    throw error;
  }
}

/** Starts a cluster of one node. */
export async function startCluster(build, place, home = 'home') {
  const { env, stop } = await startMachine(build, ['up'], home, place);
  const state = JSON.parse(await readFile(join(env.DAS_HOME, 'cluster.json'), 'utf8'));
  return {
    ...build,
    env,
    state,
    stop,
    /** Adds the node `joined`, which has its own home and no storage. Resolves with a function that stops it. */
    async join() {
      const { url, invitation } = JSON.parse(await run([build.das, 'node', 'invite', '--json'], { ...place, env }));
      const words = ['join', url, invitation, '--name', 'joined'];
      return (await startMachine(build, words, 'joined', place)).stop;
    },
  };
}
