import type { JobView } from '@das/contracts';
import { type Cancel, type Clock, formatCount } from '@das/kernel';
import type { Context } from '../context.js';
import { formatOutcome } from './job.js';

/** A job that succeeds within this time needs neither an announcement nor progress (ms). */
const shortJobMs = 2_000;

/** Delays the first lines about a job, so that a short job prints only its results and its outcome. */
export class DeferredHeader {
  /** Undefined after the lines were shown. */
  #waiting: Map<string, () => void> | undefined = new Map();
  readonly #cancel: Cancel;

  constructor(clock: Clock) {
    this.#cancel = clock.callAfter(shortJobMs, () => this.show());
  }

  get isShown(): boolean {
    return this.#waiting === undefined;
  }

  /** Prints now, or when the job has turned out to be long. Of the calls that wait, only the last one of each `kind` prints. */
  add(kind: string, print: () => void): void {
    if (this.#waiting === undefined) print();
    else this.#waiting.set(kind, print);
  }

  /** Prints the waiting lines, or only one kind of them. */
  show(only?: string): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const [kind, print] of waiting) if (kind === (only ?? kind)) print();
  }

  /** Stops the timer. */
  close(): void {
    this.#cancel();
  }
}

/** Prints the first lines and the last line of `das run`. */
export class JobAnnouncer {
  readonly opening: DeferredHeader;

  /** Prints the ID and the input of a job. Unless a program reads these lines, or a pipe feeds the job, they wait until it has run for a while. */
  constructor(
    private readonly context: Pick<Context, 'clock' | 'isBrief' | 'report' | 'routine'>,
    private readonly accepted: JobView,
  ) {
    const { id, input, items, open, hosts } = accepted;
    this.opening = new DeferredHeader(context.clock);
    this.opening.add('job', () => {
      if (input === undefined) return context.routine.report(undefined, `job ${id}`);
      const lines = [`job ${id}`, `${formatCount(items.total, 'item')}: ${input}`];
      // The hosts can need a line at the end.
      context.routine.report({ event: 'input', items: items.total, input }, ...(hosts ? [lines.join(': ')] : lines));
    });
    if (!context.isBrief || open !== undefined) this.opening.show();
  }

  /** After a short job, the only line also says how the input was read. */
  printOutcome(job: JobView, skippedFailures = 0): void {
    const { input } = this.accepted;
    if (job.state !== 'succeeded') this.opening.show('job');
    const remark = this.opening.isShown || input === undefined ? '' : `: ${input}`;
    const isClean = job.state === 'succeeded' && job.items.failed + skippedFailures === 0 && !job.sandboxes?.length;
    (isClean ? this.context.routine : this.context).report(job, ...formatOutcome(job, true, remark, skippedFailures));
  }
}
