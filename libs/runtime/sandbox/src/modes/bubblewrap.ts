import { mkdir } from 'node:fs/promises';
import type { Clock } from '@das/kernel';
import { type SharedFolders, createBwrapArgs, listChosenPaths } from '../core/bwrap-args.js';
import { listOutermost } from '../core/job-folders.js';
import { NotStartedError } from '../launch/errors.js';
import type { Command, JobAccess, LaunchedProcess, Launcher, LaunchContext } from '../launch/launcher.js';
import { withNamespaceLauncher } from '../launch/namespace-launcher.js';
import type { ForkServerSandbox } from '../fork-server/fork-server.js';
import { ForkServerLauncher, type ModuleLoader } from '../fork-server/fork-server-launcher.js';
import { listSystemFolders } from './system-folders.js';
import { listSystemSettings } from './system-settings.js';

export interface CommonSandboxOptions {
  /** The modules of Python workers. */
  readonly loadModules: ModuleLoader;
  /** The folder that contains the workers' folders. */
  readonly root: string;
  /** The folder of the code cache, which contains the unpacked code and packages of jobs. Created if it does not exist. */
  readonly codeRoot: string;
  readonly shared: SharedFolders;
  readonly clock: Clock;
}

export interface BubblewrapOptions extends CommonSandboxOptions {
  readonly interpreter: string;
  /** Folders that the interpreter needs. They can be anywhere on the host. */
  readonly prefixes: readonly string[];
  /** The name or path of bubblewrap. */
  readonly bwrap: string;
  /** True if the sandbox needs its own user namespace, because the node does not run as root. */
  readonly users: boolean;
  /** True if each worker has its own /proc. Some containers do not permit mounting /proc. */
  readonly proc: boolean;
}

/**
 * Maximum number of different sandboxes. Workers share a sandbox only if they have the same network access and need the same additional
 * files of the host.
 */
const sandboxesMax = 16;

/** Starts workers in bubblewrap sandboxes. Each sandbox has one fork server, and each worker has its own namespaces. */
export class BubblewrapSandbox implements Launcher {
  readonly #forkServers = new Map<string, ForkServerLauncher>();
  /** The sandboxes of jobs with their own folders or GPUs. Each ends with its last worker. */
  readonly #jobSandboxes = new Map<string, { readonly forkServer: ForkServerLauncher; workers: number }>();
  readonly #closing = new Set<Promise<unknown>>();

  constructor(private readonly options: BubblewrapOptions) {}

  /** Starts a worker in a suitable sandbox. @throws NotStartedError. After an error, no process is left. */
  async launch(command: Command, context: LaunchContext): Promise<LaunchedProcess> {
    await mkdir(this.options.codeRoot, { recursive: true });
    const { network = false, folders, gpus, shared } = context;
    const process = await ((folders ?? gpus ?? shared) === undefined
      ? this.#getForkServer(network, command.mounts ?? []).launch(command, context)
      : this.#launchForJob(command, context));
    return Object.assign(process, { start: { ...process.start, within: { users: this.options.users } } });
  }

  async close(): Promise<void> {
    const all = [...this.#forkServers.values(), ...[...this.#jobSandboxes.values()].map((one) => one.forkServer)];
    await Promise.all([...all.map((forkServer) => forkServer.close()), ...this.#closing]);
  }

  async #launchForJob(command: Command, context: LaunchContext): Promise<LaunchedProcess> {
    const { network = false, folders, gpus, shared } = context;
    const { mounts = [] } = command;
    const name = JSON.stringify([network, mounts, folders, gpus, shared]);
    const entry = this.#jobSandboxes.get(name) ?? {
      forkServer: this.#createForkServer(network, mounts, { folders, gpus, shared }),
      workers: 0,
    };
    this.#jobSandboxes.set(name, entry);
    entry.workers += 1;
    const leave = (): void => {
      if ((entry.workers -= 1) > 0) return;
      this.#jobSandboxes.delete(name);
      const closing: Promise<unknown> = entry.forkServer.close().then(() => this.#closing.delete(closing));
      this.#closing.add(closing);
    };
    const launching = entry.forkServer.launch(command, context);
    void launching.then(({ exited }) => exited).then(leave, leave);
    return launching;
  }

  #getForkServer(network: boolean, mounts: readonly string[]): ForkServerLauncher {
    const name = JSON.stringify([network, ...mounts]);
    const known = this.#forkServers.get(name);
    if (known !== undefined) return known;
    if (this.#forkServers.size >= sandboxesMax)
      throw new NotStartedError(`more than ${sandboxesMax} kinds of sandboxes`);
    const forkServer = this.#createForkServer(network, mounts);
    this.#forkServers.set(name, forkServer);
    return forkServer;
  }

  #createForkServer(network: boolean, mounts: readonly string[], access: JobAccess = {}): ForkServerLauncher {
    const { interpreter, loadModules, root, clock } = this.options;
    const sandbox = this.#createSandbox(network, mounts, access);
    return new ForkServerLauncher({ interpreter, loadModules, root, clock, sandbox });
  }

  #createSandbox(network: boolean, mounts: readonly string[], access: JobAccess): ForkServerSandbox {
    const { folders, gpus, shared = this.options.shared } = access;
    const { bwrap, users, proc, root: scratchRoot, codeRoot, prefixes } = this.options;
    const shown = listSystemFolders([...prefixes, ...mounts]);
    const settings = listSystemSettings(network);
    const plan = { network, users, proc, shown, settings, shared, folders, gpus, scratchRoot, codeRoot };
    // The scratch folder of a worker must not hide these paths. An interpreter can also be in /tmp.
    const chosen = listOutermost([...shown, ...listChosenPaths(plan)].map(({ path }) => path));
    const opened = folders?.shown.map(({ path }) => path);
    const program = withNamespaceLauncher([bwrap]);
    const options = createBwrapArgs(plan);
    return { program, options, opened, codeRoot, network, users, proc, shared: chosen };
  }
}
