import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { type Clock, withTimeout } from '@das/kernel';
import type { Env } from '@das/platform/basics';
import type { Target } from '../core/targets.js';
import { streamJoiningScript } from '../session.js';

/**
 * The first value of an option wins, so these precede the options of the person, and ~/.ssh/config. No option concerns host keys.
 * Some routers drop the packets of OpenSSH's default IPQoS. A master that persists would keep the streams open after its client has ended.
 */
const options = [
  'ServerAliveInterval=5',
  'ServerAliveCountMax=6',
  'ConnectTimeout=30',
  'ConnectionAttempts=1',
  'NumberOfPasswordPrompts=1',
  'ClearAllForwardings=yes',
  'Tunnel=no',
  'RemoteCommand=none',
  'ControlPersist=no',
  'IPQoS=none',
].flatMap((option) => ['-o', option]);
/** No terminal, no agent, no X11, no tickets of Kerberos. The last flag wins. */
const flags = ['-T', '-a', '-x', '-k'];

const errorCharsMax = 4_000;
/** Time for the last output after the exit (ms). A ProxyCommand can keep the pipes open. */
const drainMs = 200;

/** The process `ssh HOST sh`. It has no terminal. It ends with the supervisor, because its input closes then. */
export class SshProcess {
  /** Standard input and output of `sh` on the host. With one socket for both, HTTP/2 reads and writes without JavaScript. */
  readonly socket: Socket;
  /** Never rejects. */
  readonly ended: Promise<void>;
  /** The end of the standard error of ssh and the host. */
  errors = '';
  readonly #child: ChildProcess;

  constructor({ command, destination }: Target, { env, cwd }: { env: Env; cwd: string }, clock: Clock) {
    const [program = '', ...own] = command;
    const words = [program, ...options, ...own, ...flags, '--', destination, 'sh'];
    const child = spawn('/bin/sh', ['-c', streamJoiningScript, 'sh', ...words], {
      env,
      cwd,
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
    });
    this.#child = child;
    this.socket = (child.stdio[3] as Socket).on('error', () => undefined);
    const addError = (text: string): void => {
      this.errors = (this.errors + text).slice(-errorCharsMax);
    };
    const stderr = child.stderr!.setEncoding('utf8').on('data', addError);
    const drained = new Promise((resolve) => stderr.once('close', resolve));
    this.ended = new Promise((resolve) => child.once('exit', resolve).once('error', resolve))
      .then(() => withTimeout(clock, drainMs, drained, () => undefined))
      .then(() => {
        this.#killGroup('SIGTERM');
        stderr.destroy();
      });
  }

  /** Whether the program on the host has ended in order. After a lost connection, ssh exits with 255. */
  get hasSucceeded(): boolean {
    return this.#child.exitCode === 0;
  }

  /** Ends ssh, and the programs that it has started for a prompt or a proxy. */
  async close(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) this.#killGroup('SIGKILL');
    await this.ended;
    this.socket.destroy();
  }

  #killGroup(signal: NodeJS.Signals): void {
    try {
      if (this.#child.pid !== undefined) process.kill(-this.#child.pid, signal);
    } catch {
      // The group has no members.
    }
  }
}
