import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { hasExited } from '@das/cluster-home';
import { formatProcessTitle } from '@das/platform/basics';

/** A server that is stopped when the supervisor exits, and the signal that shuts it down cleanly. */
export interface ReapedServer {
  readonly pid: number;
  readonly signal: 'INT' | 'TERM';
}

/**
 * A shell script that reads lines until its input ends. Each line is a new list of servers with their signals. At the end, the script sends
 * the signals of the last list.
 */
const script =
  'while IFS= read -r line; do servers=$line; done; for s in $servers; do kill -s "${s%%:*}" "${s##*:}" 2>/dev/null; done; :';

/**
 * Stops the servers when the supervisor exits, even if the supervisor was killed with SIGKILL. These servers cannot detect by
 * themselves that the supervisor has exited.
 * A shell waits for the end of a pipe that only the supervisor has open. When the supervisor exits, the pipe ends, and the shell stops the
 * servers.
 */
export class ServerReaper {
  readonly #shell: ChildProcess;

  constructor() {
    // The shell has its own session. So Ctrl-C in the terminal does not stop it, and neither does a kill of the supervisor's process group.
    this.#shell = spawn('/bin/sh', ['-c', script, formatProcessTitle('server reaper')], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    // Errors are ignored: if a user kills the reaper, the supervisor continues without it.
    this.#shell.stdin?.on('error', () => undefined);
    this.#shell.on('error', () => undefined);
  }

  /** Replaces the list of servers to stop. */
  watch(reapedServers: readonly ReapedServer[]): void {
    // Omits process ID 0, because a signal to 0 would stop the process group of the reaper.
    const living = reapedServers.filter(({ pid }) => pid > 0);
    this.#shell.stdin?.write(`${living.map(({ pid, signal }) => `${signal}:${pid}`).join(' ')}\n`);
  }

  /** Stops the reaper. The servers continue to run. */
  async dismiss(): Promise<void> {
    if (hasExited(this.#shell) || this.#shell.pid === undefined) return;
    const exited = once(this.#shell, 'exit');
    this.#shell.stdin?.end('\n');
    await exited;
  }
}
