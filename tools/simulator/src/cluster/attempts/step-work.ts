import type { OutputKind } from '@das/contracts';
import { StepRows, toPartOutcome } from '@das/executor-core';
import type { AttemptRun, Work } from './attempt-run.js';
import { computeOutput } from './map-work.js';
import {
  encodeText,
  gatherLine,
  splitLines,
  createMainLines,
  mergeLines,
  reduceLines,
  decodeText,
} from '../../script.js';

/** A step takes as long as this number of items. */
const stepItems = 4;

/** A worker that runs a step: `reduce` of a bucket, `gather` or `main`. */
export class StepWork implements Work {
  #hasEnded = false;
  readonly #lines: string[] = [];

  constructor(private readonly run: AttemptRun) {}

  start(): void {
    const { spec, assignment } = this.run;
    if (assignment.kind === 'main') return this.#work();
    if (assignment.kind === 'reduce') return this.#read('shuffle', assignment.from, undefined);
    this.#read(spec.functions.reduce ? 'reduce' : 'map', 0, undefined);
  }
  crash(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.run.handleStepCrash();
  }

  /** Reads the committed output page by page. */
  #read(kind: OutputKind, bucket: number, after: { from: number; seq: number } | undefined): void {
    const { job, generation } = this.run.assignment;
    const request = { job, kind, bucket, skipFailed: true, after };
    this.run.ask('readOutput', request, ({ reply, raw }) => {
      if (reply.generation !== generation)
        return this.run.failPart({ code: 'NOT_FOUND', message: `generation ${generation} of the job has ended` });
      this.#lines.push(...splitLines(decodeText(raw)));
      const last = reply.rows.at(-1);
      if (reply.more && last !== undefined) return this.#read(kind, bucket, { from: last.from, seq: last.seq });
      this.#work();
    });
  }

  #work(): void {
    this.run.runAfter(stepItems * this.run.plan.msPerItem, () => {
      if (this.#hasEnded) return;
      this.#hasEnded = true;
      const { kind, from, to } = this.run.assignment;
      const rows = new StepRows(kind === 'reduce' || kind === 'gather' ? kind : 'main', from);
      for (const line of this.#createResult()) rows.add(encodeText(`${line}\n`));
      this.run.handleResult({ outcome: toPartOutcome({ from, to }, to), output: computeOutput(rows.finish()) });
    });
  }

  #createResult(): string[] {
    const { spec, assignment } = this.run;
    if (assignment.kind === 'main') return createMainLines(spec);
    if (assignment.kind === 'reduce') return reduceLines(this.#lines);
    // If the script has no `gather`, the sorted buckets are merged.
    return spec.functions.gather ? this.#lines.map(gatherLine) : mergeLines(this.#lines);
  }
}
