import { chown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { CopySettings } from '@das/contracts';
import type { Command, LaunchContext, LaunchedProcess, Launcher } from '@das/sandbox';
import type { ViewPlan } from './messages.js';
import type { View, ViewSource } from './ports.js';
import { type SharedSoftware, spawnView } from './running-view.js';
import { createViewPlan, tempName } from './view-plan.js';
import type { ViewTemplate } from './view-template.js';

export interface ViewLauncherOptions {
  readonly template: ViewTemplate;
  readonly settings: CopySettings;
  readonly source: ViewSource;
  /** No process uses the view between two parts, so the kernel may keep the names of the work during one. @default false */
  readonly keepsNames?: boolean;
  /** Returns a view of software for the worker. Without one, its own view serves all files. */
  readonly joinSoftware?: (plan: ViewPlan) => Promise<SharedSoftware | undefined>;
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
    const { template, settings, source, keepsNames = false } = this.options;
    const plan = { ...(await createViewPlan(settings, command, context)), keepsNames };
    const tempFolder = join(context.folder, tempName);
    await mkdir(tempFolder, { mode: 0o700 });
    if (context.account !== undefined) await chown(tempFolder, context.account.uid, context.account.gid);
    const software = await this.options.joinSoftware?.(plan);
    try {
      const running = await spawnView(template, { ...plan, software: software?.place }, source, {
        tempFolder,
        software,
      });
      software?.onKill(() => running.signal('SIGKILL'));
      void running.exited.then(() => software?.leave());
      return running;
    } catch (error) {
      software?.leave();
      throw error;
    }
  }
}
