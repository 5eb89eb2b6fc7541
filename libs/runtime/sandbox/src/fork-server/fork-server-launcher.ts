import { basename } from 'node:path';
import { type Clock, getErrorMessage } from '@das/kernel';
import { workerHome } from '../core/bwrap-args.js';
import { NotStartedError } from '../launch/errors.js';
import type { Command, LaunchedProcess, Launcher, LaunchContext } from '../launch/launcher.js';
import { type ForkRequest, ForkServer, type ForkServerSandbox } from './fork-server.js';
import type { PythonModule } from '../launch/program-files.js';

/**
 * Returns the Python modules that the fork server loads once for all of its workers. They are compiled for the given interpreter. They
 * include the program of the Python workers, which starts in `das_worker.main`.
 */
export type ModuleLoader = (interpreter: string) => readonly PythonModule[];

export interface ForkServerOptions {
  /** The path that {@link findPython} returned. */
  readonly interpreter: string;
  readonly loadModules: ModuleLoader;
  /** The folder that contains the workers' folders. */
  readonly root: string;
  readonly clock: Clock;
  /** The sandbox around the fork server. Undefined without a sandbox. */
  readonly sandbox?: ForkServerSandbox | undefined;
}

/**
 * Starts workers by forking a Python interpreter that is already running, the fork server. This takes 2 ms. The start of a new interpreter
 * would take 90 ms, and block this process for 12 ms.
 * If the worker is not the Python worker, the forked interpreter replaces itself with the program of the worker. If the fork server exits,
 * its workers end too, and the next launch starts another fork server. Requires Linux.
 */
export class ForkServerLauncher implements Launcher {
  readonly sharesUserNamespace = true;
  #modules: readonly PythonModule[] | undefined;
  #running: Promise<ForkServer> | undefined;
  #closed = false;

  constructor(private readonly options: ForkServerOptions) {}

  /** Starts a worker. @throws NotStartedError. After an error, no process is left, and the caller can try again. */
  async launch(command: Command, context: LaunchContext): Promise<LaunchedProcess> {
    if (this.#closed) throw createClosedError();
    const forkServer = await (this.#running ?? this.#open(context.mark));
    // The launcher may have been closed while the fork server started.
    if (this.#closed) throw createClosedError();
    return forkServer.fork(this.#request(command, context));
  }

  /**
   * Returns the process ID of the fork server. If the fork server has a sandbox, returns the ID of the program that created the sandbox.
   * Undefined if no fork server runs.
   */
  async getPid(): Promise<number | undefined> {
    return (await this.#running?.catch(() => undefined))?.pid;
  }

  /** Stops the fork server and all of its workers. */
  async close(): Promise<void> {
    this.#closed = true;
    const forkServer = await this.#running?.catch(() => undefined);
    await forkServer?.close();
  }

  #request({ file, args, env, forkable }: Command, context: LaunchContext): ForkRequest {
    const isSandboxed = this.options.sandbox !== undefined;
    return {
      fork: context.mark,
      folder: isSandboxed ? basename(context.folder) : context.folder,
      uid: context.account?.uid ?? null,
      env: isSandboxed ? toSandboxPaths(env, context.folder) : env,
      exec: forkable === true ? undefined : [file, ...args],
      sharedMemoryBytes: context.limits.memoryBytes,
      limits: context.limits,
    };
  }

  /** Starts the fork server. A launcher has only one fork server at a time. */
  #open(mark: string): Promise<ForkServer> {
    const running = this.#start(mark);
    this.#running = running;
    running.catch(() => (this.#running = undefined));
    return running;
  }

  async #start(mark: string): Promise<ForkServer> {
    try {
      this.#modules ??= this.options.loadModules(this.options.interpreter);
      const onExit = (): void => {
        this.#running = undefined;
      };
      return await ForkServer.start({ ...this.options, modules: this.#modules, mark, onGone: onExit });
    } catch (error) {
      throw error instanceof NotStartedError ? error : new NotStartedError(getErrorMessage(error));
    }
  }
}

/** Replaces the path of the worker's folder in the environment, because the folder has another path in the sandbox. */
const toSandboxPaths = (env: Readonly<Record<string, string>>, folder: string): Record<string, string> =>
  Object.fromEntries(Object.entries(env).map(([name, value]) => [name, value === folder ? workerHome : value]));

const createClosedError = (): NotStartedError => new NotStartedError('the fork server is closed');
