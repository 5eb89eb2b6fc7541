import type { OutputPiece, Assignment, JobSpec } from '@das/contracts';
import type { Cancel } from '@das/kernel';
import { freeMemory } from '@das/platform/basics';
import {
  type LogBounds,
  type LogBudget,
  type LogStream,
  admitLines,
  cutLines,
  formatDroppedNotice,
  newLogBudget,
} from '@das/workers';
import type { MaskedStream, SecretMask } from '../workers/script-variables.js';
import { ItemOutputs } from '../commands/item-outputs.js';
import { LiveOutput } from '../commands/live-output.js';
import { Upload } from '../files/upload.js';
import type { RunRequest, Runner } from './runner.js';
import type { JobEnvironment } from '../environments/environment.js';
import type { AttemptContext } from './attempt-context.js';

/** Time for which a partial line waits for its end (ms). A pipe can cut any line, and its pieces would mix with the lines of other workers. */
const partialLineMs = 200;

interface LogContext extends Pick<AttemptContext, 'node' | 'clock' | 'logs'> {
  readonly assignment: Assignment;
  readonly bounds: LogBounds;
  /** The client shows the log as a stream, so it wants a line before its end. */
  readonly hasPartialLines: boolean;
}

interface OutputContext extends LogContext, Pick<AttemptContext, 'createId' | 'outputStorage' | 'writePage'> {
  readonly command: JobSpec['command'];
  readonly findItemText: (item: number) => string | undefined;
  /** Called if the output of an item cannot be kept. */
  readonly onLost: (item: number) => void;
}

/** Adds all that the worker and its commands print to the log of the job. */
export class LoggingRunner<Result> implements Runner<Result> {
  #outputs: ItemOutputs | undefined;
  #stored: Promise<void> | undefined;

  constructor(
    private readonly inner: Runner<Result>,
    private readonly context: OutputContext,
  ) {}

  /** The output of the items of a command. Undefined before the run. */
  get outputs(): ItemOutputs | undefined {
    return this.#outputs;
  }

  /** Resolves when the lines of the run are stored, also those of a run that has thrown an error. */
  get stored(): Promise<void> | undefined {
    return this.#stored;
  }

  async run(request: RunRequest): Promise<Result> {
    const { worker, environment } = request;
    const logs = new AttemptLogs(this.context, environment.mask);
    worker.onPrint = (stream, text) => {
      if (stream === 'stderr') requestFallbackOnLimitError(environment, text);
      logs.addLogText(stream, text);
    };
    const outputs = (this.#outputs = openOutputs(this.context, environment, logs));
    try {
      return await this.inner.run(request);
    } finally {
      outputs.close();
      this.#stored = logs.finish();
    }
  }
}

/** The kernel does not report that a process has reached a limit of `ulimit`, but a program usually prints it. */
function requestFallbackOnLimitError({ remotePart, lowerLimits = [], mask }: JobEnvironment, errors: string): void {
  const detail = `writes to standard error, and may have reached ${lowerLimits.join(' or ')}`;
  if (lowerLimits.length > 0) remotePart?.requestFallback({ kind: 'unsupported', detail });
  // The notes about a fallback quote these lines.
  remotePart?.watchStderr?.(mask.hideInText(errors));
}

/** Collects the output that one attempt prints. Splits it into lines, limits it, and adds it to the log of the job. */
class AttemptLogs {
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
    if (notice !== undefined) this.#log('stderr', [notice]);
    return this.#printed ? this.context.logs.end(this.context.assignment) : Promise.resolve();
  }

  #add(stream: LogStream, lines: readonly string[], isUnfinished = false): void {
    const { budget, kept } = admitLines(this.#budget, lines, this.context.clock.monotonic(), this.context.bounds);
    this.#budget = budget;
    if (kept.length > 0) this.#log(stream, kept, isUnfinished);
  }

  #log(stream: LogStream, lines: readonly string[], isUnfinished = false): void {
    const { job, part, attempt } = this.context.assignment;
    this.#printed = true;
    const key = { job, part, attempt, node: this.context.node, stream, ...(this.#inResults && { inResults: true }) };
    this.context.logs.add(key, lines, isUnfinished);
  }
}

/** Connects the output of a command's items to the storage, the log and the events of its job. */
function openOutputs(context: OutputContext, environment: JobEnvironment, logs: AttemptLogs): ItemOutputs {
  const { job, jobSlot: slot } = context.assignment;
  const { node, clock, command, outputStorage, writePage = environment.remotePart?.writePage } = context;
  const run = command?.live === true ? context.createId() : undefined;
  const send = (pieces: OutputPiece[]): Promise<void> =>
    context.logs.append({ event: 'output', job, at: clock.now(), node, run: run ?? '', slot, pieces });
  return new ItemOutputs({
    logBytesMax: context.bounds.logBytes,
    mask: environment.mask,
    findItemText: context.findItemText,
    onLost: context.onLost,
    startUpload: () => new Upload((bytes) => outputStorage.store(freeAfterUse(bytes), job, writePage)),
    origin: { ...(command?.timed === true && { node }), ...(run !== undefined && { run }) },
    live: run === undefined ? undefined : new LiveOutput(clock, send),
    // A command that returns JSON has only a value as its result.
    log: (text) => {
      requestFallbackOnLimitError(environment, text);
      logs.addItemStderr(text, command?.results === 'text');
    },
  });
}

/** The storage copies each chunk into a page before it takes the next one. */
async function* freeAfterUse(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) {
    yield chunk;
    freeMemory([chunk]);
  }
}
