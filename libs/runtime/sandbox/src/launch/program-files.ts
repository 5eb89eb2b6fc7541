import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr, startLimitMs } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';

/** The folder with the Python files. */
const folder = locateFile('libs/runtime/sandbox/python');
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

/** A Python module: its full name, and its source or its marshalled code in base64. */
export type PythonModule = readonly [name: string, code: string];

/** The modules that {@link readConfineSource} needs. Each comes after the modules that it imports. */
const confineModules = [
  'native',
  'title',
  'limits',
  'seccomp_calls',
  'seccomp',
  'landlock',
  'metadata_calls',
  'metadata_change',
  'metadata_guard',
  'confine',
];
const forkServerModules = ['remove_folder', 'become_worker', 'worker_identity', 'worker_namespace', 'sandbox_init'];
const readModules = (names: readonly string[]): readonly PythonModule[] =>
  names.map((name) => [`das_sandbox.${name}`, read(join('das_sandbox', `${name}.py`))]);

/** Returns the source of each module of `das_sandbox`. Each comes after the modules that it imports. */
export const readSandboxModules = (): readonly PythonModule[] => readModules([...confineModules, ...forkServerModules]);

/**
 * Returns the source of the Python functions that create modules from source or compiled code. A program that uses such modules starts with
 * this source.
 */
export const readInstallSource = (): string => read('install_modules.py');

export const readForkServerSource = (): string => `${readInstallSource()}${read('fork_server.py')}`;

/** The path of the reaper. The reaper runs as the executor's own user, so it can read this file. */
export const reaperPath = join(folder, 'reaper.py');

/**
 * Returns a program that confines itself and then executes another program. The program is a single text, because the user account of the
 * worker may have no access to this folder.
 */
export const readConfineSource = (): string =>
  `${readInstallSource()}texts = ${JSON.stringify(readModules(confineModules))}\n${read('confined_program.py')}`;

/** Returns a program that prints the version of Landlock, or 0 if the kernel lacks it. */
export function readLandlockProbeSource(): string {
  const modules = JSON.stringify(readModules(['native', 'landlock']));
  return `${readInstallSource()}install(${modules}, from_text)\nfrom das_sandbox import landlock\nprint(landlock.version())`;
}

/**
 * Compiles modules with the interpreter that will run them.
 * @throws Error if the interpreter cannot compile them.
 */
export function compileModules(interpreter: string, modules: readonly PythonModule[]): readonly PythonModule[] {
  const options = { ...compileOptions, input: JSON.stringify(modules) };
  const { status, stdout, stderr } = spawnSync(interpreter, listCompileArgs(), options);
  if (status !== 0) throw new Error(`${interpreter} cannot compile the worker: ${stderr.trim().slice(-500)}`);
  return JSON.parse(stdout) as PythonModule[];
}

/** Like {@link compileModules}, but does not block this process. Returns undefined after a failure. */
export function tryCompileModules(
  interpreter: string,
  modules: readonly PythonModule[],
): Promise<readonly PythonModule[] | undefined> {
  return new Promise((resolve) => {
    const { stdin } = execFile(interpreter, listCompileArgs(), compileOptions, (error, stdout) =>
      resolve(error ? undefined : tryOr(() => JSON.parse(stdout) as PythonModule[], undefined)),
    );
    stdin?.on('error', () => undefined).end(JSON.stringify(modules));
  });
}

const listCompileArgs = (): string[] => ['-I', '-S', '-c', read('compile_modules.py')];
const compileOptions = { encoding: 'utf8', maxBuffer: 16 * 1024 * 1024, timeout: startLimitMs } as const;
