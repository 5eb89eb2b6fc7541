import type { Language } from '@das/contracts';
import { DirectLauncher, type Launcher } from '@das/sandbox';
import type { UnsandboxedRuntimes, OwnInterpreter } from './unsandboxed-runtimes.js';
import { NodeIncompatibleError, missingEnvironmentCode } from '../ports/errors.js';
import type { Runtime } from '../ports/runtime.js';
import type { Inspection, ScriptText } from '../ports/script.js';
import type { OwnStart, PoolOptions } from './fresh-workers.js';
import type { PooledWorker } from './pooled-worker.js';
import { isPermanentStartFailure } from './probe-worker.js';
import { type Binding, WorkerPool } from './worker-pool.js';

/** A job with its own environment. A command has no interpreter. */
export interface UnsandboxedBinding extends Omit<Binding, 'own'>, Pick<OwnStart, 'isWaiting'> {
  readonly language: Language;
  readonly interpreter?: OwnInterpreter | undefined;
  /** For remote execution: starts the worker in a FUSE mount. The workers of root then have their own accounts. */
  readonly launcher?: Launcher | undefined;
}

/** Time for parsing a script (ms). */
const inspectMs = 20_000;

/** The workers without a sandbox. Unless they have a launcher, they have all rights of the node, so the extension must first check the job. */
export class UnsandboxedPool extends WorkerPool {
  /** `start.launcher` starts the workers of local commands. */
  constructor(
    private readonly start: Omit<PoolOptions, 'runtime'>,
    private readonly runtimes: UnsandboxedRuntimes,
  ) {
    const runtime = runtimes.createForCommands();
    super({ ...start, runtime, hasOwnAccount: false, atRest: 0 });
  }

  /** @throws also NodeIncompatibleError if the interpreter of the submitter cannot run a worker. */
  override async acquire({
    language,
    interpreter,
    launcher,
    isWaiting,
    ...binding
  }: UnsandboxedBinding): Promise<PooledWorker> {
    const runtime = interpreter
      ? this.#createRuntime(language, interpreter)
      : launcher && this.runtimes.createForRemoteCommands();
    const own = runtime && {
      runtime,
      ...(launcher ? { launcher, isWaiting, hasOwnAccount: true } : { launcher: new DirectLauncher() }),
    };
    // A remote worker returns no change after its last part, and its temporary files end with it. JavaScript has `exitMs` instead.
    const runsExitHandlers = interpreter !== undefined && launcher === undefined;
    return super.acquire({ ...binding, own, runsExitHandlers }).catch((error: unknown) => {
      if (interpreter === undefined || !isPermanentStartFailure(error)) throw error;
      const message = `your ${interpreter.path} cannot run the script: ${error.reason}`;
      throw new NodeIncompatibleError(missingEnvironmentCode, message, 'Put another interpreter first in your PATH');
    });
  }

  /** Parses a script with this interpreter, or else in the worker of a command. @throws the errors of {@link acquire}; WorkerExitedError. */
  async inspectWith(
    interpreter: OwnInterpreter | undefined,
    code: ScriptText,
    codeFolder?: string,
  ): Promise<Inspection> {
    if (interpreter === undefined) return this.inspect(code, codeFolder);
    const { clock, createId } = this.start;
    const worker = await this.acquire({ job: createId(), generation: 1, language: code.language, interpreter });
    const cancel = clock.callAfter(inspectMs, () => worker.kill());
    return worker.runtime.inspect({ ...code, codeFolder }).finally(() => {
      cancel();
      worker.kill();
    });
  }

  #createRuntime(language: Language, interpreter: OwnInterpreter): Runtime {
    const { runtimes } = this;
    const factories: Record<Language, () => Runtime> = {
      python: () => runtimes.createForPython(interpreter),
      javascript: () => runtimes.createForJavaScript(interpreter),
      command: () => runtimes.createForCommands(),
    };
    return factories[language]();
  }
}
