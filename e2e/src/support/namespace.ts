import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readdirSync, readlinkSync } from 'node:fs';
import { findProgram } from '@das/platform/basics';
import { orEmpty } from './processes.js';

/**
 * The network of one test machine. It begins with only a loopback device, and requires root. The namespace has no name in the system, so the
 * kernel deletes it when this process and all programs in it have exited, also after Ctrl-C.
 */
export class Namespace {
  #descriptor: number | undefined;

  constructor(readonly name: string) {}

  /** @throws Error if the namespace cannot be created. */
  async open(): Promise<this> {
    const child = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], { stdio: ['pipe', 'pipe', 'inherit'] });
    const closed = once(child, 'close');
    await Promise.race([once(child.stdout, 'data'), closed]);
    this.#descriptor = openSync(`/proc/${child.pid}/ns/net`, 'r');
    child.stdin.end();
    await closed;
    this.run('ip', 'link', 'set', 'lo', 'up');
    return this;
  }

  get path(): string {
    return `/proc/${process.pid}/fd/${this.#descriptor}`;
  }

  /** Returns the words that run a program here. `nsenter` replaces itself by the program, so signals to the process reach the program. */
  enter(command: readonly string[] = []): string[] {
    return ['nsenter', `--net=${this.path}`, '--', ...command];
  }

  /** Runs a short program to its end, and returns its output. @throws Error if it fails. */
  run(program: string, ...words: string[]): string {
    const [file = '', ...args] = this.enter([findProgram(program) ?? program, ...words]);
    return execFileSync(file, args, { encoding: 'utf8', stdio: 'pipe' });
  }

  /** Returns the processes that use this network. */
  listProcesses(): number[] {
    const own = readlinkSync(this.path);
    const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
    return pids.filter((pid) => orEmpty(() => [readlinkSync(`/proc/${pid}/ns/net`)]).includes(own)).map(Number);
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }
}
