import { mkdir } from 'node:fs/promises';
import type { Clock } from '@das/kernel';
import { type SharedFolders, createBwrapArgs } from '../core/bwrap-args.js';
import { NotStartedError } from '../launch/errors.js';
import type { Command, LaunchedProcess, Launcher, LaunchContext } from '../launch/launcher.js';
import type { ForkServerSandbox } from '../fork-server/fork-server.js';
import { ForkServerLauncher, type ModuleLoader } from '../fork-server/fork-server-launcher.js';
import { listSystemFolders } from './system-folders.js';
import { listSystemSettings } from './system-settings.js';

export interface BubblewrapOptions {
  readonly interpreter: string;
  /** Folders that the interpreter needs. They can be anywhere on the host. */
  readonly prefixes: readonly string[];
  readonly loadModules: ModuleLoader;
  /** The folder that contains the workers' folders. */
  readonly root: string;
  /** The folder of the code cache, which contains the unpacked code and packages of jobs. Created if it does not exist. */
  readonly codeRoot: string;
  readonly shared: SharedFolders;
  readonly clock: Clock;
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
  /** The fork servers that have only one worker. */
  readonly #single = new Set<ForkServerLauncher>();

  constructor(private readonly options: BubblewrapOptions) {}

  /** Starts a worker in a suitable sandbox. @throws NotStartedError. After an error, no process is left. */
  async launch(command: Command, context: LaunchContext): Promise<LaunchedProcess> {
    await mkdir(this.options.codeRoot, { recursive: true });
    const { network = false, gpus } = context;
    const process = await (gpus === undefined
      ? this.#getForkServer(network, command.mounts ?? []).launch(command, context)
      : this.#launchAlone(command, context));
    return Object.assign(process, {
      isOffline: !network,
      start: { ...process.start, within: { users: this.options.users } },
    });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#forkServers.values(), ...this.#single].map((forkServer) => forkServer.close()));
  }

  /** Starts a worker in a sandbox that no other worker uses, and that ends with the worker. */
  async #launchAlone(command: Command, context: LaunchContext): Promise<LaunchedProcess> {
    const forkServer = this.#createForkServer(context.network ?? false, command.mounts ?? [], context.gpus);
    this.#single.add(forkServer);
    const launching = forkServer.launch(command, context);
    const end = (): Promise<boolean> => forkServer.close().then(() => this.#single.delete(forkServer));
    void launching.then(({ exited }) => exited).then(end, end);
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

  #createForkServer(network: boolean, mounts: readonly string[], gpus?: LaunchContext['gpus']): ForkServerLauncher {
    const { interpreter, loadModules, root, clock } = this.options;
    const sandbox = this.#createSandbox(network, mounts, gpus);
    return new ForkServerLauncher({ interpreter, loadModules, root, clock, sandbox });
  }

  #createSandbox(network: boolean, mounts: readonly string[], gpus: LaunchContext['gpus']): ForkServerSandbox {
    const { bwrap: file, users, proc, root: scratchRoot, codeRoot, prefixes, shared } = this.options;
    const shown = listSystemFolders([...prefixes, ...mounts]);
    const settings = listSystemSettings(network);
    const args = createBwrapArgs({ network, users, proc, shown, settings, shared, gpus, scratchRoot, codeRoot });
    return { file, args, codeRoot, network, users, proc, shared: [...shared.readable, ...shared.writable] };
  }
}
