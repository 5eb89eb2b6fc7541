import { chmod, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { formatProcessTitle } from '@das/platform/basics';
import { listGpuAccess } from '../core/gpu-access.js';
import type { SharedFolders } from '../core/bwrap-args.js';
import { NotStartedError } from '../launch/errors.js';
import type { Command, LaunchedProcess, Launcher, LaunchContext } from '../launch/launcher.js';
import { readConfineSource } from '../launch/program-files.js';
import { listSystemFolders } from './system-folders.js';
import { listSystemSettings } from './system-settings.js';
import { WorkerView } from './worker-view.js';

export interface LandlockOptions {
  readonly interpreter: string;
  readonly prefixes: readonly string[];
  readonly codeRoot: string;
  readonly shared: SharedFolders;
  /** Starts the processes. They apply the restrictions to themselves. */
  readonly launcher: Launcher;
}

/**
 * Starts workers that confine themselves before they run any code of users. Landlock restricts files, TCP and signals, and seccomp
 * restricts system calls. Without namespaces, some attacks are still possible; see docs/reference/security.md.
 */
export class LandlockSandbox implements Launcher {
  readonly sharesUserNamespace = true;

  #viewRoot: Promise<string> | undefined;

  constructor(private readonly options: LandlockOptions) {}

  async launch(command: Command, context: LaunchContext): Promise<LaunchedProcess> {
    const view = await WorkerView.create(await this.#openViewRoot(), context.mark);
    try {
      const process = await this.#launchConfined(withJavaFolders(command, context), context, view);
      void process.exited.then(() => view.remove());
      return Object.assign(process, { bind: view.bind.bind(view), addLayer: view.addLayer.bind(view) });
    } catch (error) {
      await view.remove();
      throw error;
    }
  }

  #openViewRoot(): Promise<string> {
    this.#viewRoot ??= createEmptyFolder(join(this.options.codeRoot, 'views'));
    this.#viewRoot.catch(() => (this.#viewRoot = undefined));
    return this.#viewRoot;
  }

  async #launchConfined(command: Command, context: LaunchContext, view: WorkerView): Promise<LaunchedProcess> {
    const { launcher, interpreter } = this.options;
    const { shared = this.options.shared } = context;
    const readable = [...this.#listReadable(command, context), view.folder, ...shared.readable];
    const { shown: exact = [], hidden = [] } = context.folders ?? {};
    if (hidden[0] !== undefined) throw new NotStartedError(`Landlock cannot hide ${hidden[0].path}`);
    const { devices } = listGpuAccess(context.gpus);
    // A worker with its own user ID owns no file of the node, so it needs no guard (das_sandbox/metadata_guard.py).
    const hasGuard = context.account === undefined;
    const confine = {
      readable,
      writable: shared.writable,
      devices,
      exact,
      hasGuard,
      network: context.network ?? false,
    };
    // Only the Python worker can confine itself. For any other program, a Python interpreter first confines its own process and then
    // executes the program.
    const request = JSON.stringify({ confine, limits: context.limits, exec: [command.file, ...command.args] });
    const program = command.forkable
      ? command
      : {
          ...command,
          file: interpreter,
          args: ['-I', '-S', '-c', readConfineSource(), request, formatProcessTitle('guard')],
        };
    const process = await launcher.launch(program, context);
    const start = { ...process.start, ...(command.forkable && { confine }), ...(hasGuard && { parent: process.pid }) };
    return Object.assign(process, { start });
  }

  #listReadable({ mounts = [] }: Command, { network = false, gpus }: LaunchContext): string[] {
    const folders = listSystemFolders([...this.options.prefixes, ...mounts]).map(({ path }) => path);
    // A rule for a link would permit its target.
    const settings = listSystemSettings(network).flatMap(({ path, link }) => (link === undefined ? [path] : []));
    // The driver's folder is the only part of /proc that a worker can read.
    const driver = gpus === undefined ? [] : ['/proc/driver/nvidia', ...listGpuAccess(gpus).readable];
    return [...folders, ...settings, ...driver];
  }
}

/** Creates a folder that other users cannot list. Deletes the content that an earlier run has left. */
async function createEmptyFolder(path: string): Promise<string> {
  await rm(path, { recursive: true, force: true });
  await mkdir(path, { recursive: true });
  await chmod(path, 0o711);
  return path;
}

/** Passes the folder of the worker to Java. Java ignores HOME and TMPDIR, and Landlock denies /etc/passwd and /tmp. */
const withJavaFolders = (command: Command, { folder }: LaunchContext): Command => ({
  ...command,
  env: { ...command.env, JAVA_TOOL_OPTIONS: `"-Djava.io.tmpdir=${folder}" "-Duser.home=${folder}"` },
});
