import {
  pythonOptions,
  createScriptEnvironment,
  formatProcessTitle,
  type Command,
  type LaunchedProcess,
  type LaunchContext,
  type PythonModule,
} from '@das/sandbox';
import type { WorkerStateFile, Runtime, RuntimeWorker } from '../ports/runtime.js';
import { NodeIncompatibleError } from '../ports/errors.js';
import { readBootstrapSource, getWorkerModules } from './worker-files.js';
import { PythonWorker } from './python-worker.js';

/** Runs scripts with Python 3.9 or newer. */
export class PythonRuntime implements Runtime {
  readonly #bootstrap = readBootstrapSource();
  readonly #modules: readonly PythonModule[];

  /** `interpreter`: the path that {@link findPython} returned. @throws Error if the interpreter cannot compile the worker's modules. */
  constructor(private readonly interpreter: string) {
    this.#modules = getWorkerModules(interpreter);
  }

  createCommand(place: LaunchContext): Command {
    return {
      file: this.interpreter,
      args: [...pythonOptions, '-c', this.#bootstrap, formatProcessTitle('worker')],
      forkable: true,
      env: createScriptEnvironment(this.interpreter, place),
    };
  }

  attach(process: LaunchedProcess, place: LaunchContext, stateFile: WorkerStateFile): RuntimeWorker {
    const modules = process.preloaded === true ? [] : this.#modules;
    const { limits, account } = place;
    return new PythonWorker(process, stateFile, { modules, limits, ownAccount: account !== undefined });
  }
}

/**
 * Checks that the version of an interpreter, such as `3.11.2`, is the `required` one, such as `3.11`.
 * @throws NodeIncompatibleError.
 */
export function checkPythonVersion(actual: string | undefined, required: string | undefined): void {
  if (required === undefined || actual?.startsWith(`${required}.`) === true) return;
  throw new NodeIncompatibleError(
    'PYTHON_UNAVAILABLE',
    `the script would run with Python ${actual ?? 'of an unknown version'}, not ${required}`,
    `choose an environment with Python ${required} (--set venv), or start a node with that version (DAS_PYTHON)`,
  );
}
