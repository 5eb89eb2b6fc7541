import { type ItemFailure, limits, findTimeSlice, isSpeculative } from '@das/contracts';
import {
  MapRows,
  PairRows,
  blockedMs,
  toCrashOutcome,
  divideRest,
  toPartOutcome,
  toRecallOutcome,
} from '@das/executor-core';
import type { Output } from '../site/part-records.js';
import type { AttemptRun, Work } from './attempt-run.js';
import { runsRemotely } from './remote-attempt.js';
import { waitForStart } from './start-time.js';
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

export const crashed = {
  code: 'ITEM_CRASHED',
  message: 'the worker process was killed by SIGKILL',
  retry: 'memory',
} as const;

/** A worker that runs the items of a map part. */
export class MapWork implements Work {
  readonly #texts: string[] = [];
  /** The first item that the worker has received. After a recall, the part begins later. */
  readonly #first: number;
  /** For each item that the worker will run, the time from the start of the worker to the end of the item (ms). */
  readonly #endsMs: number[] = [];
  #beganMs: number | undefined;
  /** Set while the part is being divided. The end of the worker waits for the division. */
  #afterDivision: (() => void) | undefined;

  constructor(private readonly run: AttemptRun) {
    this.#first = run.assignment.from;
  }

  start(): void {
    const { spec, assignment } = this.run;
    if (spec.input.kind !== 'range') return this.#read(assignment.from);
    for (let item = assignment.from; item < assignment.to; item += 1)
      this.#texts.push(formatItem(spec.input.from + item, false));
    this.#work();
  }

  countFinished(): number {
    if (this.#beganMs === undefined) return 0;
    const ranMs = this.run.executor.process.readClock() - this.#beganMs;
    return Math.max(0, this.#first + this.#endsMs.filter((ms) => ms <= ranMs).length - this.run.assignment.from);
  }

  measureItemMs(): number {
    if (this.#beganMs === undefined) return 0;
    const ranMs = this.run.executor.process.readClock() - this.#beganMs;
    return ranMs - (this.#endsMs.findLast((ms) => ms <= ranMs) ?? 0);
  }

  continue(): void {
    const end = this.#afterDivision;
    this.#afterDivision = undefined;
    end?.();
  }

  /** During a division, does nothing. The leader repeats its request for the kept items. */
  finishEarly(): void {
    if (this.#afterDivision !== undefined) return;
    const finished = this.countFinished();
    if (finished === 0) this.run.giveBack('abandoned');
    else this.#end(this.run.assignment.from + finished, false);
  }

  /** Crashes the worker at its current item. */
  crash(): void {
    if (this.#beganMs === undefined) return;
    const { from, to } = this.run.assignment;
    if (this.#afterDivision === undefined) this.#end(Math.min(from + this.countFinished(), to - 1), true);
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
    waitForStart(this.run, () => this.#runItems());
  }

  #runItems(): void {
    const { assignment, plan } = this.run;
    const { from, to, tries } = assignment;
    const runMs = findTimeSlice(assignment)?.runMs ?? Number.POSITIVE_INFINITY;
    this.#beganMs = this.run.executor.process.readClock();
    let until = from;
    let ms = 0;
    const mayStart = (): boolean => until < to && ms < runMs;
    for (; mayStart() && (plan.crashes.get(until) ?? 0) <= tries; until += 1)
      this.#endsMs.push((ms += plan.msPerItem + this.#findDelayMs(until)));
    this.run.runAfter(ms, () => this.#end(until, mayStart()));
    const recallMs = Math.max(runMs, (this.#endsMs.at(-2) ?? 0) + blockedMs);
    if (recallMs < ms && !runsRemotely(this.run)) this.run.runAfter(recallMs, () => this.#recall(until - 1, recallMs));
  }

  /** An item is slow only in its first try. An odd item is quick in a speculative attempt, so that each of the two attempts can win. */
  #findDelayMs(item: number): number {
    const { assignment } = this.run;
    return assignment.tries > 0 || (isSpeculative(assignment) && item % 2 === 1)
      ? 0
      : (this.run.plan.delaysMs?.get(item) ?? 0);
  }

  /** Divides the part, because `item` blocks it after the time slice. */
  #recall(item: number, ranMs: number): void {
    if (this.#beganMs === undefined) return;
    const { assignment } = this.run;
    const { failures, output, end } = this.#createResults(item);
    const outcome = toRecallOutcome(assignment, { from: item, to: item + 1 }, failures);
    if (outcome === undefined || end < item || failures.length >= limits.fullFailuresMax) return;
    this.#afterDivision = () => undefined;
    this.run.handleResult({
      outcome: divideRest(outcome, assignment, ranMs, findTimeSlice(assignment) ?? { partMs: ranMs }),
      output,
    });
  }

  /** Reports the results of the items below `upTo`. If the worker has crashed, it was running the item `upTo` at that time. */
  #end(upTo: number, hasCrashed: boolean): void {
    if (this.#beganMs === undefined) return;
    if (this.#afterDivision !== undefined) {
      this.#afterDivision = () => this.#end(upTo, hasCrashed);
      return;
    }
    const busyMs = this.run.executor.process.readClock() - this.#beganMs;
    this.#beganMs = undefined;
    const { assignment } = this.run;
    const { failures, output, end } = this.#createResults(upTo);
    // Like a real worker, this one stops at the maximum number of failures that a commit can contain.
    const isFull = failures.length >= limits.fullFailuresMax;
    const outcome =
      hasCrashed && !isFull
        ? toCrashOutcome(
            { range: assignment, next: upTo, failures, begunUpTo: upTo + 1, mayHaveEffects: true },
            { suspect: upTo, describe: () => crashed },
          )
        : divideRest(
            toPartOutcome(assignment, end, failures),
            assignment,
            busyMs,
            findTimeSlice(assignment) ?? { partMs: busyMs },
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
      const text = this.#texts[item - this.#first] ?? '';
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
