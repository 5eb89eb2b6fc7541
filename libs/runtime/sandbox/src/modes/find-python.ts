import { spawn } from 'node:child_process';
import { type Clock, getErrorMessage, startLimitMs } from '@das/kernel';
import { findProgram, listProgramFolders } from '@das/platform/basics';
import { InterpreterMissingError } from '../launch/errors.js';
import { createLibraryEnvironment, listLibraryFolders } from '../launch/script-environment.js';

export interface FoundPython {
  readonly path: string;
  readonly version: string;
  /**
   * The folders of the interpreter and of its libraries. For a virtual environment, also the folder of the installation from which it was
   * created.
   */
  readonly prefixes: readonly string[];
}

const probe =
  'import sys, json, mmap, ctypes, resource, zlib; print(sys.executable); print("%d.%d.%d" % sys.version_info[:3]); print(sys.prefix); print(sys.base_prefix); print(sys.exec_prefix)';

/**
 * Returns the first suitable interpreter.
 * @throws InterpreterMissingError with the reason for each candidate. After an error, no process is left.
 */
export async function findPython(options: {
  /** The configured interpreter. If it is set, no other interpreter is tried. */
  readonly chosen: string | undefined;
  readonly path: string | undefined;
  /** Folders that are searched last. @default the folders for the environment of this process */
  readonly further?: readonly string[];
  /** The user ID with which the interpreters are tested. */
  readonly uid: number | undefined;
  readonly clock: Clock;
}): Promise<FoundPython> {
  const tried: Array<{ path: string; reason: string }> = [];
  const onPath = findProgram('python3', options.path ?? '', []);
  const installed = (options.further ?? listProgramFolders()).flatMap(
    (folder) => findProgram('python3', folder, []) ?? [],
  );
  const candidates =
    options.chosen !== undefined
      ? [options.chosen]
      : [onPath ?? [], '/usr/bin/python3', '/usr/local/bin/python3', installed].flat();
  for (const path of new Set(candidates)) {
    const result = await tryPython(path, options.uid, options.clock);
    if ('version' in result) return result;
    tried.push({ path, reason: result.reason });
  }
  throw new InterpreterMissingError(tried);
}

async function tryPython(
  path: string,
  uid: number | undefined,
  clock: Clock,
): Promise<FoundPython | { reason: string }> {
  const { output, reason } = await probeInterpreter(path, ['-I', '-c', probe], uid, clock);
  if (reason !== undefined) return { reason };
  const [real = '', version = '', ...prefixes] = output.trim().split('\n');
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major !== 3 || minor < 9) return { reason: `is Python ${version}` };
  // `path` may be a script that selects an interpreter. `real` is the path of the selected interpreter.
  return { path: real === '' ? path : real, version, prefixes: [...new Set([...prefixes, ...listLibraryFolders()])] };
}

/** Runs an interpreter as the user of the workers. `reason` says why it has failed. */
export function probeInterpreter(
  path: string,
  args: readonly string[],
  uid: number | undefined,
  clock: Clock,
): Promise<{ output: string; reason?: string; signal?: string | null }> {
  return new Promise((resolve) => {
    const account = uid === undefined ? {} : { uid, gid: uid };
    const child = spawn(path, args, {
      cwd: '/',
      env: { PATH: '/usr/local/bin:/usr/bin:/bin', LANG: 'C.UTF-8', ...createLibraryEnvironment() },
      stdio: ['ignore', 'pipe', 'ignore'],
      ...account,
    });
    const stop = clock.callAfter(startLimitMs, () => child.kill('SIGKILL'));
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    child.once('error', (error) => {
      stop();
      resolve({ output, reason: describeLaunchError(error) });
    });
    child.once('close', (code, signal) => {
      stop();
      if (code === 0) resolve({ output });
      else resolve({ output, signal, reason: signal === null ? `exit code ${code ?? '?'}` : `killed by ${signal}` });
    });
  });
}

/** Describes why the system could not start the interpreter. */
export function describeLaunchError(error: Error & { code?: string }): string {
  if (error.code === 'EACCES') return 'cannot be accessed by the script user';
  // This happens in a container that drops the capabilities of root.
  if (error.code === 'EPERM')
    return 'this node runs as root, but cannot switch to the script user (CAP_SETUID, CAP_SETGID): start it as a non-root user';
  return error.code === 'ENOENT' ? 'not found' : getErrorMessage(error);
}
