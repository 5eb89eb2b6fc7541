import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import process from 'node:process';
import type { Duplex, Readable } from 'node:stream';
import { getErrorMessage, tryOr } from '@das/kernel';
import type { Command, Exit, LaunchContext, LaunchedProcess, Launcher } from './launcher.js';
import { NotStartedError } from './errors.js';

/**
 * Starts processes without a sandbox. Each process gets its own process group. It runs as the user in `context.account`, if there is one.
 */
export class DirectLauncher implements Launcher {
  readonly sharesUserNamespace = true;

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
    sendSignal(-this.pid, signal);
  }
}

/** Does nothing if the process or its group has already exited. */
export const sendSignal = (pid: number, signal: NodeJS.Signals): void =>
  void tryOr(() => process.kill(pid, signal), false);

/**
 * Starts a process and returns it with all requested streams. `spawn` alone can return a failed process without streams.
 * @throws NotStartedError. After an error, no process is left.
 */
export async function spawnProcess(
  file: string,
  args: readonly string[],
  options: SpawnOptions,
): Promise<ChildProcess> {
  const child = trySpawn(file, args, options);
  const failed = new Promise<Error>((resolve) => child.on('error', resolve));
  if (child.pid === undefined) throw new NotStartedError(getErrorMessage(await failed));
  return child;
}

/** Starts a process. Some errors are thrown immediately, as a NotStartedError. The process emits the other errors later. */
function trySpawn(file: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  try {
    return spawn(file, [...args], options);
  } catch (error) {
    throw new NotStartedError(getErrorMessage(error));
  }
}
