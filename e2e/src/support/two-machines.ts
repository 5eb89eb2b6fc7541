import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getJoinHome } from '@das/cluster-home';
import { dasProgram, until, userHome } from './harness.js';
import { Namespace } from './namespace.js';

/** A command that runs on a simulated machine. */
export interface Command {
  readonly child: ChildProcess;
  readonly out: () => string;
  readonly ended: Promise<number | null>;
  /**
   * Waits until the command has printed text that matches the pattern. Resolves with the match.
   * @throws Error with the output and the last lines of the logs if the command exits or the timeout expires first.
   */
  readonly printed: (pattern: RegExp) => Promise<RegExpExecArray>;
}

/** Two simulated machines with a connection between them. Each is a network namespace, which requires root. `remove` deletes both. */
export class TwoMachines {
  readonly first = new Namespace('first');
  readonly second = new Namespace('second');
  readonly firstAddress = '10.213.1.1';
  readonly secondAddress = '10.213.1.2';
  folder = '';
  /** The words that start `das`. */
  program: readonly string[] = [process.execPath, dasProgram];
  /** Further settings of both machines. */
  env: Readonly<Record<string, string>> = {};
  readonly #started: ChildProcess[] = [];

  async make(): Promise<void> {
    this.folder = await mkdtemp(join(tmpdir(), 'das-machines-'));
    for (const space of [this.first, this.second]) await space.open();
    this.first.run('ip', 'link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', this.second.path);
    this.#address(this.first, this.firstAddress);
    this.#address(this.second, this.secondAddress);
  }

  /** Stops all commands of the machines, and deletes the machines. */
  async remove(): Promise<void> {
    const running = this.#started.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    for (const child of running) child.kill('SIGTERM');
    await Promise.all(running.map((child) => new Promise((done) => child.once('close', done))));
    for (const space of [this.first, this.second]) space.close();
    await rm(this.folder, { recursive: true, force: true });
  }

  /** Runs the command line `das` on one of the machines. By default, each machine has its own home. */
  on(space: Namespace, args: readonly string[], home = space.name): Command {
    const [file = '', ...words] = space.enter([...this.program, ...args]);
    const child = spawn(file, words, {
      cwd: this.folder,
      env: { ...process.env, ...userHome, ...this.env, DAS_HOME: join(this.folder, home), DAS_SLOTS: '1' },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#started.push(child);
    return watchCommand(child, join(this.folder, home));
  }

  #address(space: Namespace, address: string): void {
    space.run('ip', 'addr', 'add', `${address}/24`, 'dev', 'eth0');
    space.run('ip', 'link', 'set', 'eth0', 'up');
  }
}

/** Collects the output of a command. `home` contains the logs that explain a failure. */
export function watchCommand(child: ChildProcess, home: string): Command {
  let text = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (text += String(chunk)));
  const ended = new Promise<number | null>((done) => child.once('close', done));
  const running = { child, out: () => text };
  return { ...running, ended, printed: (pattern) => waitForOutput(running, home, pattern) };
}

async function waitForOutput(
  { child, out }: Pick<Command, 'child' | 'out'>,
  home: string,
  pattern: RegExp,
): Promise<RegExpExecArray> {
  const look = async (): Promise<RegExpExecArray | 'exited' | undefined> =>
    pattern.exec(out()) ?? (child.exitCode !== null || child.signalCode !== null ? 'exited' : undefined);
  // A server machine starts four programs, which takes minutes on a busy machine.
  const found = await until(String(pattern), look, 240_000).catch(() => 'exited' as const);
  if (found !== 'exited') return found;
  const folders = [...new Set([home, getJoinHome(home)])].map((folder) => join(folder, 'log')).filter(existsSync);
  const files = folders.flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)));
  const logs = await Promise.all(files.map(readLastLines));
  throw new Error([`the command did not print ${String(pattern)}. Its output:`, out(), ...logs].join('\n'));
}

const readLastLines = async (file: string): Promise<string> =>
  `${file}:\n${(await readFile(file, 'utf8')).split('\n').slice(-15).join('\n')}`;
