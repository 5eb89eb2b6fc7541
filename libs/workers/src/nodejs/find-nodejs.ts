import { spawn } from 'node:child_process';
import process from 'node:process';
import { type Clock, getErrorMessage } from '@das/kernel';
import { createLibraryEnvironment } from '@das/sandbox';

const probeMs = 20_000;

/**
 * Returns the path of the Node.js that runs this process. If the user account of the workers cannot run it, also returns the reason. For
 * example, nvm installs Node.js in a home folder that other users cannot access.
 */
export function findNode({
  uid,
  clock,
  path = process.execPath,
}: {
  readonly uid: number | undefined;
  readonly clock: Clock;
  readonly path?: string;
}): Promise<{ readonly path: string; readonly missing?: string }> {
  return new Promise((resolve) => {
    const child = spawn(path, ['--version'], {
      cwd: '/',
      env: createLibraryEnvironment(),
      stdio: 'ignore',
      ...(uid === undefined ? {} : { uid, gid: uid }),
    });
    const stop = clock.callAfter(probeMs, () => child.kill('SIGKILL'));
    const finish = (reason?: string): void => {
      stop();
      resolve(reason === undefined ? { path } : { path, missing: `${path} ${reason}` });
    };
    child.once('error', (error: Error & { code?: string }) =>
      finish(error.code === 'EACCES' ? 'cannot be accessed by the script user' : getErrorMessage(error)),
    );
    child.once('close', (code) => (code === 0 ? finish() : finish(`exited with code ${code ?? '?'}`)));
  });
}
