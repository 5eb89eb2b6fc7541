import type { Ended } from '../support/command-line.js';
import { until } from '../support/harness.js';
import { orEmpty } from '../support/processes.js';
import type { Machine, UserName } from './machine.js';

/** The start of a command whose items are numbers. The item waits until the test ends its `sleep`, on whichever machine it runs. */
export const hold = 'sleep 6262.{} 2>/dev/null & wait;';

interface Run {
  readonly machine: string;
  readonly item: number;
  readonly pid: number;
  isReleased: boolean;
}

/** Sees each start of an item from outside, also in a remote attempt whose changes are discarded. */
export class HeldItems {
  readonly runs: Run[] = [];

  constructor(
    private readonly machines: readonly Machine[],
    private readonly user?: UserName,
  ) {}

  /** Returns the items that wait on a machine. */
  list(machine?: Machine): Run[] {
    return (machine ? [machine] : this.machines).flatMap((one) =>
      one.listProcesses(this.user).flatMap(({ pid, command }) => {
        const item = Number(/^sleep 6262\.(\d+)$/.exec(command)?.[1] ?? Number.NaN);
        if (Number.isNaN(item)) return [];
        if (!this.runs.some((run) => run.pid === pid))
          this.runs.push({ machine: one.name, item, pid, isReleased: false });
        return this.runs.filter((run) => run.pid === pid && !run.isReleased);
      }),
    );
  }

  /** Resolves when an item waits on each of these machines. @throws Error if the job ends first. */
  async waitOn(job: Promise<Ended>, ...machines: readonly Machine[]): Promise<void> {
    let ended: Ended | undefined;
    void job.then((result) => (ended = result));
    for (const machine of machines)
      await until(`an item waits on ${machine.name}`, async () => ended ?? this.list(machine).length > 0, 180_000);
    if (ended) throw new Error(`the job has ended early: ${ended.stderr}`);
  }

  /** Lets the waiting items of a machine finish. */
  release(machine?: Machine): void {
    for (const run of this.list(machine)) run.isReleased = orEmpty(() => [process.kill(run.pid)]).length > 0;
  }

  /** Lets all items finish until `ended` resolves. */
  async releaseUntil<T>(ended: Promise<T>): Promise<T> {
    let isOver = false;
    const result = ended.finally(() => (isOver = true));
    await until('the job has ended', async () => (this.release(), isOver), 180_000);
    return result;
  }
}
