// A person who runs commands that are not safe to repeat, and interrupts them.
import { existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { explainFailures } from '@das/testing/run';
import type { Terminal } from '../pages/machine.js';
import type { Ended } from '../support/command-line.js';
import { until } from '../support/harness.js';
import { findProcesses, listDescendants, readLines, readStatus, signalAll } from '../support/processes.js';

const logStart = 'echo start {} $DAS_JOB >> events';

/** Returns the two commands, as words of the shell. A second run empties an archive, or adds a second `+`. */
export const createCommands = (wait: string) => ({
  pack: `'${logStart}; ${wait}; gzip -c {} > {}.gz && rm {}'`,
  edit: `'${logStart}; ${wait}; sed -i s/^/+/ {}'`,
});

/** A command that the person has started, and does not wait for. */
export interface Client {
  /** `stderr` is a part of {@link Person.readLog}, so it can contain the lines of items. */
  readonly ended: Promise<Ended>;
  hasEnded(): boolean;
  readNotes(): string;
  signal(name: NodeJS.Signals): void;
}

const hasExited = (pid: number): boolean => /^Z|^$/.test(readStatus(pid, 'State'));

/** The file `events` in the folder has the notes of all commands, and a line `start NAME JOB` for each start of an item. */
export class Person {
  readonly #log: string;

  constructor(readonly terminal: Terminal) {
    this.#log = join(terminal.folder, 'events');
    const test = expect.getState().currentTestName;
    explainFailures(() => (test === expect.getState().currentTestName ? this.readLog().slice(-12_000) : ''));
  }

  /** Each input contains its name. */
  async createInputs(names: readonly string[]): Promise<void> {
    await this.terminal.shell(`touch events; for name in ${names.join(' ')}; do echo $name > $name; done`);
  }

  /** Starts a command, which takes the place of the shell. `prelude` runs before it. */
  async start(command: string, prelude = ':'): Promise<Client> {
    const file = join(this.terminal.folder, 'pid');
    rmSync(file, { force: true });
    const before = this.readLog().length;
    const readNotes = () => this.readLog().slice(before);
    let hasEnded = false;
    const ended = this.terminal
      .shell(
        `exec 2>> events; echo '$' ${JSON.stringify(command.replace(/'.*'/, '…'))} >&2; echo $$ > pid; ${prelude}; exec ${command}`,
      )
      .then((outcome) => ((hasEnded = true), { ...outcome, stderr: readNotes() }));
    const pid = await until('the command starts', async () => Number(readLines(file)[0]) || undefined);
    return { ended, hasEnded: () => hasEnded, readNotes, signal: (name) => signalAll([pid], name) };
  }

  async run(command: string, prelude?: string): Promise<Ended> {
    return (await this.start(command, prelude)).ended;
  }

  #listProcesses(): number[] {
    return listDescendants(...findProcesses('environ', `HOME=${dirname(this.terminal.folder)}\0`));
  }

  /** Sends SIGTERM to all processes of the machine, and waits for their end. */
  async shutDown(): Promise<void> {
    const all = this.#listProcesses();
    for (const signal of ['SIGSTOP', 'SIGTERM', 'SIGCONT'] as const) signalAll(all, signal);
    // The client waits for its cluster, which has ended.
    const client = Number(readLines(join(this.terminal.folder, 'pid'))[0]);
    await until('all processes have ended', async () => all.every((pid) => pid === client || hasExited(pid)));
  }

  /** Kills all processes of the machine at once. */
  async reboot(): Promise<void> {
    const list = () => this.#listProcesses();
    // No process may see the end of another one, or start a child that survives.
    const stopped = new Set<number>();
    for (let found = list(); found.length > 0; found = list().filter((pid) => !stopped.has(pid))) {
      signalAll(found, 'SIGSTOP');
      for (const pid of found) stopped.add(pid);
    }
    signalAll([...stopped], 'SIGKILL');
    await until('all processes have ended', async () => [...stopped].every(hasExited));
  }

  readLog(): string {
    return existsSync(this.#log) ? readFileSync(this.#log, 'utf8') : '';
  }

  listStarts(): string[] {
    return this.readLog().match(/(?<=^start )\S+/gm) ?? [];
  }

  /** Returns the jobs that have started an item, in this order. */
  listJobs(): string[] {
    return [...new Set(this.readLog().match(/(?<=^start \S+ )j-\w+/gm))];
  }

  /** Returns the text of each input and archive by its name, without the last line break. */
  readFiles(): Record<string, string> {
    const read = (name: string): string => {
      const bytes = readFileSync(join(this.terminal.folder, name));
      return String(name.endsWith('.gz') && bytes.length > 0 ? gunzipSync(bytes) : bytes).trim();
    };
    const names = readdirSync(this.terminal.folder).filter((name) => /\.txt(\.gz)?$/.test(name));
    return Object.fromEntries(names.map((name) => [name, read(name)]));
  }
}

/** Returns the command that a refusal recommends, if another job has the items. */
export const findHint = ({ stderr }: Ended): string | undefined =>
  /for some of these items.*\n\s*hint: (das \w+ j-\w+)/.exec(stderr)?.[1];
