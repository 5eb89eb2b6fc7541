import { type ItemFailure, limits } from '@das/contracts';
import { MapRows, PairRows, toCrashOutcome, divideRest, toPartOutcome } from '@das/execution';
import type { AttemptRun, Output, Work } from './attempt-run.js';
import {
  chooseBucket,
  encodeText,
  formatItem,
  parseKey,
  splitLines,
  mapLine,
  toPairLine,
  createFailure,
  decodeText,
} from '../../script.js';

const crashed = { code: 'ITEM_CRASHED', message: 'the worker process was killed by SIGKILL', retry: 'memory' } as const;

/** A worker that runs the items of a map part. */
export class MapWork implements Work {
  readonly #texts: string[] = [];
  #beganMs: number | undefined;

  constructor(private readonly run: AttemptRun) {}

  start(): void {
    const { spec, assignment } = this.run;
    if (spec.input.kind !== 'range') return this.#read(assignment.from);
    for (let item = assignment.from; item < assignment.to; item += 1)
      this.#texts.push(formatItem(spec.input.from + item, false));
    this.#work();
  }

  countFinished(): number {
    if (this.#beganMs === undefined) return 0;
    const { assignment, plan, executor } = this.run;
    const done = Math.floor((executor.process.readClock() - this.#beganMs) / plan.msPerItem);
    return Math.min(Math.max(done, 0), assignment.to - assignment.from);
  }

  /** Crashes the worker at its current item. */
  crash(): void {
    if (this.#beganMs === undefined) return;
    const { from, to } = this.run.assignment;
    this.#end(Math.min(from + this.countFinished(), to - 1), true);
  }

  #read(from: number): void {
    const { job, generation, to } = this.run.assignment;
    if (from >= to) return this.#work();
    this.run.ask('readItems', { job, generation, from, to }, ({ reply, raw }) => {
      if (reply.to <= from)
        return this.run.failPart({ code: 'NOT_FOUND', message: `items ${from} to ${to - 1} are not stored` });
      this.#texts.push(...splitLines(decodeText(raw)));
      this.#read(reply.to);
    });
  }

  #work(): void {
    const { assignment, plan } = this.run;
    const { from, to, tries } = assignment;
    this.#beganMs = this.run.executor.process.readClock();
    const stop = Math.min(to, from + this.#countSliceItems());
    let until = from;
    while (until < stop && (plan.crashes.get(until) ?? 0) <= tries) until += 1;
    this.run.runAfter((until - from) * plan.msPerItem, () => this.#end(until, until < stop));
  }

  /** Returns how many items the worker runs before its time slice ends. It always runs at least one. */
  #countSliceItems(): number {
    const { assignment, plan } = this.run;
    return assignment.timeSlice === undefined
      ? Number.POSITIVE_INFINITY
      : Math.max(1, Math.ceil(assignment.timeSlice.runMs / plan.msPerItem));
  }

  /** Reports the results of the items below `upTo`. If the worker has crashed, it was running the item `upTo` at that time. */
  #end(upTo: number, hasCrashed: boolean): void {
    if (this.#beganMs === undefined) return;
    const busyMs = this.run.executor.process.readClock() - this.#beganMs;
    this.#beganMs = undefined;
    const { assignment } = this.run;
    const { failures, output, end } = this.#createResults(upTo);
    // Like a real worker, this one stops at the maximum number of failures that a commit can contain.
    const isFull = failures.length >= limits.fullFailuresMax;
    const outcome =
      hasCrashed && !isFull
        ? toCrashOutcome(assignment, upTo, upTo, crashed, failures)
        : divideRest(
            toPartOutcome(assignment, end, failures),
            assignment,
            busyMs,
            assignment.timeSlice?.partMs ?? busyMs,
          );
    this.run.handleResult({ outcome, output });
  }

  #createResults(upTo: number): { failures: ItemFailure[]; output: Output; end: number } {
    const { spec, plan, assignment } = this.run;
    const { from, tries } = assignment;
    const rows = spec.functions.reduce ? new PairRows(from) : new MapRows(from);
    const failures: ItemFailure[] = [];
    let item = from;
    for (; item < upTo && failures.length < limits.fullFailuresMax; item += 1) {
      const text = this.#texts[item - from] ?? '';
      if ((plan.raises.get(item) ?? 0) > tries) {
        failures.push(createFailure(item));
        rows.skip();
      } else if (rows instanceof MapRows) rows.add(1, encodeText(`${mapLine(text)}\n`));
      else {
        const bucket = chooseBucket(parseKey(text), spec.options.buckets);
        rows.add(1, [{ bucket, lines: encodeText(`${toPairLine(text)}\n`) }]);
      }
    }
    return { failures, output: computeOutput(rows.finish()), end: item };
  }
}

/** Returns the rows and their bytes in the format of a message. */
export function computeOutput(filled: ReturnType<MapRows['finish']>): Output {
  const raw = Buffer.concat(filled.flatMap(({ chunks }) => [...chunks]));
  return { rows: filled.map(({ row }) => row), raw };
}
