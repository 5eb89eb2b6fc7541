import type { ChildProcess } from 'node:child_process';
import process from 'node:process';
import type { Duplex, Readable } from 'node:stream';
import type { Exit } from '../core/exit.js';
import type { Command, LaunchedProcess, Launcher, LaunchContext } from './launcher.js';
import { spawnProcess } from './spawn-process.js';

/**
 * Starts processes without a sandbox. Each process gets its own process group. It runs as the user in `context.account`, if there is one.
 */
export class DirectLauncher implements Launcher {
  async launch(command: Command, context: LaunchContext): Promise<LaunchedProcess> {
    const child = await spawnProcess(command.file, command.args, {
      cwd: command.folder ?? context.folder,
      env: { ...command.env },
      // Creates a process group, so that the child processes of a script can be killed together with it.
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
      ...context.account,
    });
    return new DirectProcess(child);
  }
}

class DirectProcess implements LaunchedProcess {
  readonly pid: number;
  readonly channel: Duplex;
  readonly stdout: Readable;
  readonly stderr: Readable;
  readonly exited: Promise<Exit>;

  constructor(child: ChildProcess) {
    this.pid = child.pid ?? 0;
    this.channel = child.stdio[3] as Duplex;
    this.stdout = child.stdio[1] as Readable;
    this.stderr = child.stdio[2] as Readable;
    this.exited = new Promise((resolve) => child.once('exit', (code, signal) => resolve({ code, signal })));
    void this.exited.then(() => this.signal('SIGKILL'));
  }

  async bind(folder: string): Promise<string> {
    return folder;
  }
  async resize(): Promise<void> {}

  signal(signal: 'SIGTERM' | 'SIGKILL'): void {
    try {
      process.kill(-this.pid, signal);
    } catch {
      // The signal cannot be sent, because no process of the group is left.
    }
  }
}
