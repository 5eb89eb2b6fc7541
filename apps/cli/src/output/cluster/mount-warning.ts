import { type Clock, getErrorMessage } from '@das/kernel';
import { type Env, isInPod, listProgramFolders } from '@das/platform/basics';
import type { MountObstacle } from '@das/mount';

/** Creates a FUSE mount as the current user. Returns a warning if the nodes of this machine cannot run remote parts (ADR 27). */
export async function findMountWarning(env: Env, clock: Clock): Promise<string | undefined> {
  const obstacle = await findMountObstacle(env, clock);
  return (
    obstacle &&
    `this machine runs jobs of other machines and users only with --sandbox, because ${obstacle.reason}. To change this, ${[obstacle.remedy, obstacle.command].filter(Boolean).join(': ')}`
  );
}

/** Returns a warning if a remote worker could use the abstract sockets of this machine. @throws InterpreterMissingError. */
export async function findSocketWarning(env: Env, clock: Clock): Promise<string | undefined> {
  const { python, hidesSockets } = await loadMount(env, clock);
  return (await hidesSockets(python))
    ? undefined
    : 'a hostile job of another machine can connect to the abstract sockets of your programs, such as those of X11. To prevent this, use Linux 6.12 or newer with Landlock';
}

/** Creates a FUSE mount as the current user, and returns what prevents it. Never rejects. */
export async function findMountObstacle(env: Env, clock: Clock): Promise<MountObstacle | undefined> {
  try {
    const { python, probeMount } = await loadMount(env, clock);
    return await probeMount(python, isInPod(env));
  } catch (thrown) {
    return { reason: getErrorMessage(thrown), remedy: 'install Python, or check DAS_PYTHON' };
  }
}

/** The libraries are imported here, so that other commands do not have to load them. */
async function loadMount(env: Env, clock: Clock) {
  const [{ findPython }, { hidesSockets, probeMount }] = await Promise.all([
    import('@das/sandbox'),
    import('@das/mount'),
  ]);
  const chosen = env['DAS_PYTHON'] || undefined;
  return {
    python: (await findPython({ chosen, path: env['PATH'], further: listProgramFolders(env), uid: undefined, clock }))
      .path,
    hidesSockets,
    probeMount,
  };
}
