import {
  type Command,
  type FoundPython,
  type LaunchContext,
  createLibraryEnvironment,
  createWorkerMarks,
  formatProcessTitle,
} from '@das/sandbox';
import { NodeWorker } from '../nodejs/nodejs-worker.js';
import { readNodeBootstrap, readNodeStart } from '../nodejs/worker-files.js';
import type { Runtime } from '../ports/runtime.js';
import { PythonWorker } from '../python/python-worker.js';
import {
  getUncheckedBootstrap,
  getWorkerModules,
  lateImports,
  readBootstrapSource,
  readWorkerSources,
} from '../python/worker-files.js';

/** The interpreter of a submitter, and the options, folder and variables with which the submitter would start it. */
export interface OwnInterpreter {
  readonly path: string;
  readonly flags?: readonly string[] | undefined;
  readonly folder: string;
  readonly variables: Command['env'];
  /** If true, the folder of each worker is its TMPDIR, because this machine lacks the one of the submitter. */
  readonly lacksTempFolder?: boolean;
}

/** With these flags, Python ignores the variables and packages of the user. */
const isolated = ['-I', '-S', '-X', 'utf8'];

const createMarks = (place: LaunchContext): Command['env'] => ({
  ...createWorkerMarks(place),
  DAS_WORKER_FOLDER: place.folder,
});

/** The runtimes of workers without a sandbox. They set no limits, because they get those of the submitter. */
export class UnsandboxedRuntimes {
  readonly #python = { bootstrap: getUncheckedBootstrap(), modules: readWorkerSources() };
  readonly #node = { bootstrap: readNodeBootstrap(), start: readNodeStart() };

  constructor(private readonly nodePython: Pick<FoundPython, 'path' | 'version'>) {}

  /** The worker of a command only starts programs. So it runs the Python of the node, and can be a fork that knows no job. */
  createForCommands(): Runtime {
    const { path } = this.nodePython;
    const args = [...isolated, '-c', readBootstrapSource()];
    return {
      createCommand: (place) => ({
        file: path,
        args: [...args, formatProcessTitle('worker')],
        forkable: true,
        env: { ...createLibraryEnvironment(), ...createMarks(place) },
      }),
      attach: (process, _place, stateFile) =>
        new PythonWorker(process, stateFile, {
          modules: process.preloaded === true ? [] : getWorkerModules(path),
          ownAccount: false,
        }),
    };
  }

  /** On a remote node, the same worker is a fork of the mount's init. It can import nothing after its start (ADR 27). */
  createForRemoteCommands(): Runtime {
    const runtime = this.createForCommands();
    const preload = { modules: getWorkerModules(this.nodePython.path), imports: lateImports };
    const args = ['-c', readBootstrapSource()];
    return {
      ...runtime,
      createCommand: (place) => ({ file: this.nodePython.path, args, env: createMarks(place), preload }),
      attach: (process, _place, stateFile) => new PythonWorker(process, stateFile, { modules: [], ownAccount: false }),
    };
  }

  /** An interpreter with the version of the node takes the compiled modules, which halves the time of its start. */
  createForPython(own: OwnInterpreter): Runtime {
    const { bootstrap, modules } = this.#python;
    const compiled = { version: this.nodePython.version, modules: getWorkerModules(this.nodePython.path) };
    const start = { modules, texts: true, compiled, ownAccount: false };
    return {
      createCommand: (place) => createOwnCommand(own, ['-c', bootstrap, formatProcessTitle('worker')], place),
      attach: (process, _place, stateFile) => new PythonWorker(process, stateFile, start),
    };
  }

  createForJavaScript(own: OwnInterpreter): Runtime {
    const { bootstrap, start } = this.#node;
    // With a default type, Node.js could read the bootstrap as an ES module. Other workers omit `--input-type`, because threads inherit it.
    const hasDefaultType = own.flags?.some((flag) => flag.startsWith('--experimental-default-type')) === true;
    const flags = ['--experimental-vm-modules', '--no-warnings', ...(hasDefaultType ? ['--input-type=commonjs'] : [])];
    return {
      createCommand: (place) =>
        createOwnCommand(own, [...flags, '-e', bootstrap, formatProcessTitle('JavaScript worker')], place),
      attach: (process, _place, stateFile) => new NodeWorker(process, stateFile, start),
    };
  }
}

const createOwnCommand = (
  { path, flags = [], folder, variables, lacksTempFolder }: OwnInterpreter,
  args: readonly string[],
  place: LaunchContext,
): Command => ({
  file: path,
  args: [...flags, ...args],
  folder,
  env: { ...variables, ...(lacksTempFolder && { TMPDIR: place.folder }), ...createMarks(place) },
});
