import { chown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import type { Command, LaunchContext, LaunchedProcess, Launcher } from '@das/sandbox';
import type { MountPlan } from './messages.js';
import type { Mount, MountSource } from './ports.js';
import { type SharedSoftware, spawnMount } from './running-mount.js';
import { createMountPlan, tempName } from './mount-plan.js';
import type { MountTemplate } from './mount-template.js';

export interface MountLauncherOptions {
  readonly template: MountTemplate;
  readonly settings: RemoteSettings;
  readonly source: MountSource;
  /** No process uses the mount between two parts, so the kernel may keep the names of the work during one. @default false */
  readonly keepsNames?: boolean;
  /** Returns a software mount for the worker. Without one, its own mount serves all files. */
  readonly joinSoftware?: (plan: MountPlan) => Promise<SharedSoftware | undefined>;
}

/** A worker whose root folder is a mount. The mount ends with the worker. */
export type MountProcess = LaunchedProcess & { readonly mount: Mount };

/** Starts a program of the submitter in a mount of the submitter's files, with the network of the node. */
export class MountLauncher implements Launcher {
  constructor(private readonly options: MountLauncherOptions) {}

  /**
   * Resolves when the program runs, which needs answers of the source. `command.file` and `command.folder` are paths of the mount.
   * @throws NotStartedError; the errors of the file system. After an error, no process is left.
   */
  async launch(command: Command, context: LaunchContext): Promise<MountProcess> {
    const { template, settings, source, keepsNames = false } = this.options;
    const plan = { ...(await createMountPlan(settings, command, context)), keepsNames };
    const tempFolder = join(context.folder, tempName);
    await mkdir(tempFolder, { mode: 0o700 });
    if (context.account !== undefined) await chown(tempFolder, context.account.uid, context.account.gid);
    const software = await this.options.joinSoftware?.(plan);
    try {
      const running = await spawnMount(template, { ...plan, software: software?.place }, source, {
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
