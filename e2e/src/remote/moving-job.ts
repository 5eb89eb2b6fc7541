// A job of items that must not repeat, and the person who runs it. Each item appends to its log, and moves its input.
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkEffects, checkResult, listInterrupted } from '@das/reliability';
import type { Ended } from '../support/command-line.js';
import { until } from '../support/harness.js';
import { findProcesses, readLines, signalAll } from '../support/processes.js';
import type { RemoteSite } from './site.js';

/** An item takes 0.3 s, so a part has several. The last digits distinguish the items of this test from all other processes. */
const fraction = `.30${process.pid}`;
/** The last items take 6 s longer. So items wait for minutes, until the test lets them hurry. */
const slowItems = 200;

/** Only the logs judge a repeat, so an item succeeds even if its input has moved. It names another file, or it would be in doubt. */
const createCommand = (quickItems: number): string =>
  `echo $DAS_NODE >> log/{/}; [ -e hurry ] || sleep $(({/} > ${quickItems} ? 6 : 0))${fraction}; n={/}; mv in/$n out/ 2> /dev/null; echo {/}`;

export class MovingJob {
  /** The process ID of the `das` that follows the job. */
  client = 0;
  #id = '';
  #ended!: Promise<Ended>;
  readonly #folder: string;
  readonly #numbers: readonly number[];

  constructor(
    private readonly site: RemoteSite,
    private readonly quickItems: number,
  ) {
    this.#folder = join(site.home, 'project');
    this.#numbers = Array.from({ length: quickItems + slowItems }, (_, index) => index + 1);
  }

  async submit(): Promise<void> {
    const list = `seq ${this.#numbers.length}`;
    await this.site.run(`rm -rf ~/project; mkdir -p ~/project/{item,in,out,log}; cd ~/project
      ${list} | sed 's,.*,item/& in/& log/&,' | xargs touch`);
    await this.#startJob(`run '${createCommand(this.quickItems)}' ::: $(${list} | sed s,^,item/,)`);
  }

  /** Terminates the client with a signal, and retries its job. */
  async interrupt(signal: NodeJS.Signals): Promise<void> {
    signalAll([this.client], signal);
    await this.#retry();
  }

  async cancel(): Promise<void> {
    await until(
      'the job is cancelled',
      async () => (await this.site.terminal.shell(`das cancel ${this.#id}`)).code === 0,
    );
    await this.#retry();
  }

  countWaiting(): number {
    return readdirSync(join(this.#folder, 'in')).length;
  }

  /** Returns the processes of the items that run on a node. The cluster is not asked, because it can believe in attempts that have ended. */
  listRunning(node: string): number[] {
    return findProcesses('cmdline', `${fraction}\0`).filter((pid) =>
      readLines(`/proc/${pid}/environ`).join('\n').includes(`\0DAS_NODE=${node}\0`),
    );
  }

  /** Returns what all clients have written to standard error. */
  readNotes(): string {
    return readLines(join(this.site.terminal.folder, 'notes')).join('\n');
  }

  /** Lets the remaining items run without their pause, and returns the violations in the output and the files. */
  async finish(): Promise<string[]> {
    writeFileSync(join(this.#folder, 'hurry'), '');
    const { code, stdout } = await this.#waitForClient();
    const effects = this.#numbers.map((item) => ({
      item,
      nodes: readLines(join(this.#folder, `log/${item}`)).filter((line) => line !== ''),
      isMoved: existsSync(join(this.#folder, `out/${item}`)) && !existsSync(join(this.#folder, `in/${item}`)),
    }));
    const violations = checkEffects(effects, listInterrupted(this.readNotes()));
    if (code !== 0) violations.push(`das exited with ${code}`);
    return [...violations, ...checkResult('the output', `${this.#numbers.join('\n')}\n`, stdout)];
  }

  async #retry(): Promise<void> {
    await this.#waitForClient();
    await this.#startJob(`retry ${this.#id}`);
  }

  async #startJob(words: string): Promise<void> {
    const before = this.readNotes().length;
    await this.#startClient(words);
    this.#id = await until('das names its job', async () => /^job (j-\w+)/m.exec(this.readNotes().slice(before))?.[1]);
  }

  async #startClient(words: string): Promise<void> {
    const file = join(this.site.terminal.folder, 'pid');
    const before = readLines(file).length;
    this.#ended = this.site.terminal.shell(`echo $$ >> pid; exec 2>> notes; cd ~/project; exec das ${words}`);
    this.client = await until('das starts', async () => Number(readLines(file)[before]) || undefined);
  }

  async #waitForClient(): Promise<Ended> {
    let ended: Ended | undefined;
    void this.#ended.then((value) => (ended = value));
    return until('das has ended', async () => ended, 180_000);
  }
}
