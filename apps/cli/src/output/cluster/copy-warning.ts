import { type Clock, getErrorMessage } from '@das/kernel';
import { type Env, findProgram, listProgramFolders, suggestInstall } from '@das/platform/basics';

/** Mounts a view as the current user. Returns a warning if the nodes of this machine cannot run jobs on a copy (ADR 83). */
export async function findCopyWarning(env: Env, clock: Clock): Promise<string | undefined> {
  const obstacle = await findObstacle(env, clock).catch((thrown: unknown) => ({
    reason: getErrorMessage(thrown),
    remedy: 'run: das doctor',
  }));
  return (
    obstacle &&
    `this machine runs jobs of other machines and users only with --sandbox, because ${obstacle.reason}. To change this, ${obstacle.remedy}`
  );
}

async function findObstacle(env: Env, clock: Clock) {
  if (env['DAS_SANDBOX'] === 'landlock') return { reason: 'DAS_SANDBOX is landlock', remedy: 'remove that setting' };
  if (findProgram('bwrap', env['PATH'], listProgramFolders(env)) === undefined && env['DAS_SANDBOX'] !== 'none')
    return { reason: 'it has no bubblewrap', remedy: `run: ${suggestInstall(['bubblewrap'], env)}` };
  // The libraries are imported here, so that other commands do not have to load them.
  const [{ findPython }, { probeView }] = await Promise.all([import('@das/sandbox'), import('@das/workspace/view')]);
  const chosen = env['DAS_PYTHON'] || undefined;
  return probeView((await findPython({ chosen, path: env['PATH'], uid: undefined, clock })).path);
}
