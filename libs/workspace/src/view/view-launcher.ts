import { chown, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { CopySettings } from '@das/contracts';
import {
  type Command,
  type LaunchContext,
  type LaunchedProcess,
  type Launcher,
  createLibraryEnvironment,
  reaperPath,
  spawnProcess,
} from '@das/sandbox';
import { locateFile } from '@das/kernel/installation';
import type { View, ViewSource } from './ports.js';
import { RunningView } from './running-view.js';
import { createViewPlan, tempName } from './view-plan.js';

const program = locateFile('libs/workspace/python/view.py');

export interface ViewLauncherOptions {
  /** The interpreter of the node, which runs the daemon. */
  readonly python: string;
  readonly settings: CopySettings;
  readonly source: ViewSource;
  /** No process uses the view between two parts, so the kernel may keep the names of the work during one. @default false */
  readonly keepsNames?: boolean;
}

/** A worker whose root folder is a view. The view ends with the worker. */
export type ViewProcess = LaunchedProcess & { readonly view: View };

/** Starts a program of the submitter in a view of the submitter's files, with the network of the node. */
export class ViewLauncher implements Launcher {
  constructor(private readonly options: ViewLauncherOptions) {}

  /**
   * Resolves when the program runs, which needs answers of the source. `command.file` and `command.folder` are paths of the view.
   * @throws NotStartedError; the errors of the file system. After an error, no process is left.
   */
  async launch(command: Command, context: LaunchContext): Promise<ViewProcess> {
    const { python, settings, source, keepsNames = false } = this.options;
    const plan = { ...(await createViewPlan(settings, command, context)), keepsNames };
    const tempFolder = join(context.folder, tempName);
    await mkdir(tempFolder, { mode: 0o700 });
    if (context.account !== undefined) await chown(tempFolder, context.account.uid, context.account.gid);
    const child = await spawnProcess(python, ['-I', '-S', '-B', '-X', 'utf8', program, dirname(reaperPath)], {
      cwd: '/',
      env: createLibraryEnvironment(),
      // Ctrl-C in the terminal of the node must reach only the executor.
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe', 'pipe', 'pipe'],
    });
    const running = new RunningView(child, plan, source, tempFolder);
    await running.begin();
    return running;
  }
}
