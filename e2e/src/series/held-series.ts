// Five inputs, of which the third waits at a gate. A job has one slot, so each fault meets two finished items and two that have not begun.
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { JobView } from '@das/contracts';
import type { Terminal } from '../pages/machine.js';
import type { Ended } from '../support/command-line.js';
import { until } from '../support/harness.js';
import { findProcesses } from '../support/processes.js';
import { type Client, Person, createCommands, findHint } from './person.js';

// A word such as `{}.gate` would count as an input of the item.
export const { pack, edit } = createCommands('n={}; while [ -e $n.gate ]; do sleep 0.05; done');
export const inputs = ['a.txt', 'b.txt', 'c.txt', 'd.txt', 'e.txt'];
export const held = 'c.txt';
/** The words that name the held item after a fault. */
export const interrupted = `item 3 was interrupted: ${held}`;
export const runsAgain = new RegExp(`item \\d was interrupted and runs again: ${held}`);

export const toLine = (command: string, flags = '', items = '*.txt'): string =>
  `das run -j 1 ${flags} ${command} ::: ${items}`;

/** One byte of this file tells the worker of an item to start no further one. */
function isStopping(pid: number): boolean {
  const folder = /DAS_WORKER_FOLDER=([^\0]+)/.exec(readFileSync(`/proc/${pid}/environ`, 'utf8'))![1]!;
  return readFileSync(join(folder, '.das-progress'))[16] !== 0;
}

export class HeldSeries extends Person implements Disposable {
  static async create(terminal: Terminal): Promise<HeldSeries> {
    const person = new HeldSeries(terminal);
    await person.createInputs(inputs);
    await terminal.shell(`touch ${held}.gate`);
    return person;
  }

  /** Starts a command, and resolves when the held item has started once more, or when the command has failed. */
  async hold(command: string, prelude?: string): Promise<Client> {
    const count = () => this.listStarts().filter((name) => name === held).length;
    const before = count();
    const client = await this.start(command, prelude);
    let hasFailed = false;
    void client.ended.then(({ code }) => (hasFailed = code !== 0));
    await until('the item waits at its gate', async () => hasFailed || count() > before);
    return client;
  }

  /** The job that has started the first item. */
  get firstJob(): string {
    return this.listJobs()[0]!;
  }

  /** Returns the processes of the running items. */
  listHeld(): number[] {
    const own = findProcesses('environ', `PWD=${this.terminal.folder}\0`);
    return findProcesses('environ', 'DAS_WORKER_FOLDER=').filter((pid) => own.includes(pid));
  }

  open(): void {
    rmSync(join(this.terminal.folder, `${held}.gate`), { force: true });
  }

  /** Presses Ctrl-C once, and lets the held item finish after `das` has said that it waits. */
  async pressCtrlC(client: Client): Promise<Ended> {
    await this.#waitForDrain(client);
    await until('the worker knows about the stop', async () => this.listHeld().some(isStopping));
    this.open();
    return client.ended;
  }

  async pressCtrlCTwice(client: Client): Promise<Ended> {
    await this.#waitForDrain(client);
    client.signal('SIGINT');
    return client.ended;
  }

  /** Runs a command that repeats the held item, and follows the hint after a refusal. Until then, the gate holds the earlier job too. */
  async finish(command: string): Promise<Ended> {
    let client = await this.hold(command);
    const hint = client.hasEnded() && findHint(await client.ended);
    if (hint) client = await this.hold(hint);
    this.open();
    return client.ended;
  }

  /** Returns the state of a job. The command starts the cluster, and cancels the jobs of dead clients. */
  async readState(job: string): Promise<JobView['state']> {
    return (JSON.parse((await this.run(`das job ${job} --json`)).stdout) as JobView).state;
  }

  async waitUntilCancelled(job: string): Promise<void> {
    await until('the job is cancelled', async () => (await this.readState(job)) === 'cancelled');
  }

  /** Expects that each input was processed once, and that only the `repeated` items have started again. */
  expectOnce(command: string, repeated: readonly string[] = []): void {
    const files = inputs.map((name) => (command === pack ? [`${name}.gz`, name] : [name, `+${name}`]));
    expect({ files: this.readFiles(), starts: this.listStarts().sort() }).toEqual({
      files: Object.fromEntries(files),
      starts: [...inputs, ...repeated].sort(),
    });
  }

  /** The items of a failed test must not occupy the slots of the next one. */
  [Symbol.dispose](): void {
    this.open();
  }

  async #waitForDrain(client: Client): Promise<void> {
    client.signal('SIGINT');
    await until('das says that it waits', async () => client.hasEnded() || /Ctrl-C/.test(client.readNotes()));
  }
}
