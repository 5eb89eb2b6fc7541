import type { Assignment } from '@das/contracts';
import type { MaskedStream, SecretMask } from '@das/environments';
import type { Cancel, Clock, NodeId } from '@das/kernel';
import {
  type LogBounds,
  type LogBudget,
  type LogStream,
  admitLines,
  cutLines,
  formatDroppedNotice,
  newLogBudget,
  droppedNoticeAnnotations,
} from '@das/workers';
import type { JobLogsService } from './job-logs.service.js';

/** Time for which a partial line waits for its end (ms). A pipe can cut any line, and its pieces would mix with the lines of other workers. */
const partialLineMs = 200;

interface LogContext {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly logs: Pick<JobLogsService, 'add' | 'end'>;
  readonly assignment: Pick<Assignment, 'job' | 'part' | 'attempt'>;
  readonly bounds: LogBounds;
  /** The client shows the log as a stream, so it wants a line before its end. */
  readonly hasPartialLines: boolean;
}

/** Collects the output that one attempt prints. Splits it into lines, limits it, and adds it to the log of the job. */
export class LogLines {
  readonly #unfinishedLines: Record<LogStream, string> = { stdout: '', stderr: '' };
  readonly #masked: Record<LogStream, MaskedStream>;
  readonly #timers: Record<LogStream, Cancel | undefined> = { stdout: undefined, stderr: undefined };
  #budget: LogBudget = newLogBudget;
  #printed = false;
  #inResults = false;

  constructor(
    private readonly context: LogContext,
    mask: SecretMask,
  ) {
    this.#masked = { stdout: mask.createStream(), stderr: mask.createStream() };
  }

  readonly addLogText = (stream: LogStream, text: string): void =>
    this.#addText(stream, this.#masked[stream].add(text));

  /** Adds whole lines that the command of an item has written to standard error. They are masked already. */
  addItemStderr(lines: string, inResults: boolean): void {
    this.#inResults = inResults;
    this.#addText('stderr', lines);
  }

  #addText(stream: LogStream, text: string): void {
    const { lines, unfinished, rest } = cutLines(this.#unfinishedLines[stream], text);
    this.#unfinishedLines[stream] = rest;
    let from = 0;
    for (const at of unfinished) {
      this.#add(stream, lines.slice(from, at));
      from = at + 1;
      this.#add(stream, lines.slice(at, from), true);
    }
    this.#add(stream, lines.slice(from));
    if (lines.length > 0) this.#cancelTimer(stream);
    if (this.context.hasPartialLines && rest !== '') this.#schedulePartialLine(stream, rest);
  }

  /** Text that moves the cursor cannot wait. The bars of other workers would appear in the wrong row. */
  #schedulePartialLine(stream: LogStream, text: string): void {
    if (text.includes('\r') || text.includes('\u001B[A')) this.#addPartialLine(stream);
    else this.#timers[stream] ??= this.context.clock.callAfter(partialLineMs, () => this.#addPartialLine(stream));
  }

  #addPartialLine(stream: LogStream): void {
    this.#cancelTimer(stream);
    if (this.#unfinishedLines[stream] !== '') this.#add(stream, [this.#unfinishedLines[stream]], true);
    this.#unfinishedLines[stream] = '';
  }

  #cancelTimer(stream: LogStream): void {
    this.#timers[stream]?.();
    this.#timers[stream] = undefined;
  }

  /**
   * Completes the log of the attempt. Adds the last line of each stream even if it has no line break, and a notice if lines were dropped.
   * Then calls {@link JobLogs.end}.
   */
  finish(): Promise<void> {
    for (const stream of ['stdout', 'stderr'] as const) {
      this.#addText(stream, this.#masked[stream].end());
      this.#addPartialLine(stream);
    }
    const notice = formatDroppedNotice(this.#budget, this.context.bounds);
    this.#budget = newLogBudget;
    if (notice !== undefined)
      this.context.logs.add({ ...this.#open('stderr'), annotations: droppedNoticeAnnotations }, [notice]);
    return this.#printed ? this.context.logs.end(this.context.assignment) : Promise.resolve();
  }

  #add(stream: LogStream, lines: readonly string[], isUnfinished = false): void {
    const { budget, kept } = admitLines(this.#budget, lines, this.context.clock.monotonic(), this.context.bounds);
    this.#budget = budget;
    if (kept.length > 0) this.context.logs.add(this.#open(stream), kept, isUnfinished);
  }

  /** Notes that the attempt has a log, and returns the key of one of its streams. */
  #open(stream: LogStream) {
    const { job, part, attempt } = this.context.assignment;
    this.#printed = true;
    return { job, part, attempt, node: this.context.node, stream, ...(this.#inResults && { inResults: true }) };
  }
}
