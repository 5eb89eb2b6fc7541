import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type PythonModule,
  compileModules,
  readInstallSource,
  readSandboxModules,
  tryCompileModules,
} from '@das/sandbox';
import { locateFile } from '@das/kernel/installation';

/** The folder with the Python files. */
const folder = locateFile('libs/runtime/workers/python');
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

/** The modules of `das_worker`. Each comes after the modules that it imports. */
const modules = [
  'channel',
  'records',
  'state',
  'network_watch',
  'own_environment',
  'convert_tables',
  'convert',
  'encode',
  'keys',
  'exact',
  'retrying',
  'failures',
  'definitions',
  'inspecting',
  'locks',
  'objects',
  'files',
  'child_imports',
  'output_folder',
  'generators',
  'seed_watch',
  'streams',
  'withheld',
  'das_module',
  'script',
  'pairs',
  'outcomes',
  'reporting',
  'mapping',
  'script_batches',
  'spill',
  'steps',
  'splitting',
  'plain_command',
  'input_copies',
  'item_values',
  'program',
  'missing_programs',
  'piping',
  'stderr',
  'temp_folders',
  'journal',
  'command',
  'loading',
  'once',
  'items',
  'started',
  'output_forwarder',
  'shutdown',
  'command_mapper',
  'batches',
  'overlap',
  'overlap_items',
  'tracing',
  'placed_item',
  'item_threads',
  'places',
  'watcher',
  'main',
];

/** The standard modules that the worker imports within functions, and the codecs that it names. */
export const lateImports: readonly string[] = [
  ...'asyncio fcntl gzip hashlib json queue shutil subprocess sys threading traceback'.split(' '),
  ...['ascii', 'latin_1', 'utf_16', 'utf_8_sig'].map((name) => `encodings.${name}`),
];

/** Returns the source text of each module that a Python worker needs. Any interpreter can compile it. */
export const readWorkerSources = (): readonly PythonModule[] => [
  ...readSandboxModules(),
  ...modules.map((name): PythonModule => [`das_worker.${name}`, read(join('das_worker', `${name}.py`))]),
];

/**
 * Compiles the modules of a Python worker with the interpreter that will run them. The worker receives them in a message, because its user
 * account possibly cannot read their folder. Each interpreter compiles them once.
 * @throws Error if the interpreter cannot compile them.
 */
export function getWorkerModules(interpreter: string): readonly PythonModule[] {
  const modules = compiled.get(interpreter) ?? compileModules(interpreter, readWorkerSources());
  compiled.set(interpreter, modules);
  return modules;
}
const compiled = new Map<string, readonly PythonModule[] | undefined>();

/** Compiles the modules while the other services of a node start. {@link getWorkerModules} would block them for 0.2 s. */
export async function precompileWorkerModules(interpreter: string): Promise<void> {
  if (!compiled.has(interpreter)) compiled.set(interpreter, await tryCompileModules(interpreter, readWorkerSources()));
}

export const readBootstrapSource = (): string => `${readInstallSource()}${read('bootstrap.py')}`;
/** Returns the bootstrap text for an interpreter whose version is unknown. The text starts with a check of the version. */
export const getUncheckedBootstrap = (): string => `${read('version.py')}${readBootstrapSource()}`;
