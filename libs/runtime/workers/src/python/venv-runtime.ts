import {
  pythonOptions,
  createScriptEnvironment,
  formatProcessTitle,
  type Command,
  type LaunchedProcess,
  type LaunchContext,
} from '@das/sandbox';
import type { WorkerStateFile, Runtime, RuntimeWorker } from '../ports/runtime.js';
import { PythonWorker } from './python-worker.js';
import type { Venv } from './find-venv.js';
import { getUncheckedBootstrap, readWorkerSources } from './worker-files.js';

/**
 * Runs scripts with the Python of a virtual environment. Any user may have created that Python, so it may run only as a worker. It must not
 * run as a fork server, which has more rights. It also must not compile modules for other workers. So each worker starts its own
 * interpreter, and receives the modules as text.
 */
export class VenvRuntime implements Runtime {
  readonly #bootstrap = getUncheckedBootstrap();
  readonly #modules = readWorkerSources();

  constructor(private readonly venv: Venv) {}

  createCommand(place: LaunchContext): Command {
    const { interpreter, folder, isConda } = this.venv;
    return {
      file: interpreter,
      args: [...pythonOptions, '-c', this.#bootstrap, formatProcessTitle('worker')],
      env: {
        ...createScriptEnvironment(interpreter, place),
        [isConda === true ? 'CONDA_PREFIX' : 'VIRTUAL_ENV']: folder,
      },
    };
  }

  attach(process: LaunchedProcess, { limits, account }: LaunchContext, stateFile: WorkerStateFile): RuntimeWorker {
    const start = { modules: this.#modules, texts: true, limits, ownAccount: account !== undefined };
    return new PythonWorker(process, stateFile, start);
  }
}
