import type { OutputPiece, Assignment } from '@das/contracts';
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
import type { MaskedStream, SecretMask } from '../script-variables.js';
import { ItemOutputs } from '../commands/item-outputs.js';
import { LiveOutput } from '../commands/live-output.js';
import { Upload } from '../files/upload.js';
import type { AttemptContext } from './attempt-context.js';
import type { AttemptScope, Runner } from './attempt-scope.js';

/** Adds all that the worker and its commands print to the log of the job. */
export function withLogs(inner: Runner): Runner {
  return async (scope, worker) => {
    const logs = new AttemptLogs(scope.context, scope.assignment, scope.bounds, scope.environment.mask);
    worker.onPrint = (stream, text) => {
      if (stream === 'stderr') doubtCopy(scope);
      logs.hear(stream, text);
    };
    const outputs = (scope.outputs = openOutputs(scope, logs));
    try {
      return await inner(scope, worker);
    } finally {
      outputs.close();
      scope.logged = logs.finish();
    }
  };
}

/** The kernel does not report that a process has reached a limit of `ulimit`, but a program usually prints it. */
function doubtCopy({ environment: { copy, lowerLimits = [] } }: AttemptScope): void {
  if (lowerLimits.length > 0) copy?.doubt(`writes to standard error, and may have reached ${lowerLimits.join(' or ')}`);
}

/** Collects the output that one attempt prints. Splits it into lines, limits it, and adds it to the log of the job. */
class AttemptLogs {
  readonly #unfinishedLines: Record<LogStream, string> = { stdout: '', stderr: '' };
  readonly #masked: Record<LogStream, MaskedStream>;
  #budget: LogBudget = newLogBudget;
  #printed = false;
  #inResults = false;

  constructor(
    private readonly context: Pick<AttemptContext, 'logs' | 'clock' | 'node'>,
    private readonly attempt: Assignment,
    private readonly bounds: LogBounds,
    mask: SecretMask,
  ) {
    this.#masked = { stdout: mask.createStream(), stderr: mask.createStream() };
  }

  readonly hear = (stream: LogStream, text: string): void => this.#addText(stream, this.#masked[stream].add(text));

  /** Adds whole lines that the command of an item has written to standard error. They are masked already. */
  hearItem(lines: string, inResults: boolean): void {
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
  }

  /**
   * Completes the log of the attempt. Adds the last line of each stream even if it has no line break, and a notice if lines were dropped.
   * Then calls {@link JobLogs.end}.
   */
  finish(): Promise<void> {
    for (const stream of ['stdout', 'stderr'] as const) {
      this.#addText(stream, this.#masked[stream].end());
      if (this.#unfinishedLines[stream] !== '') this.#add(stream, [this.#unfinishedLines[stream]], true);
      this.#unfinishedLines[stream] = '';
    }
    const notice = formatDroppedNotice(this.#budget, this.bounds);
    this.#budget = newLogBudget;
    if (notice !== undefined) this.#log('stderr', [notice]);
    return this.#printed ? this.context.logs.end(this.attempt) : Promise.resolve();
  }

  #add(stream: LogStream, lines: readonly string[], isUnfinished = false): void {
    const { budget, kept } = admitLines(this.#budget, lines, this.context.clock.monotonic(), this.bounds);
    this.#budget = budget;
    if (kept.length > 0) this.#log(stream, kept, isUnfinished);
  }

  #log(stream: LogStream, lines: readonly string[], isUnfinished = false): void {
    const { job, part, attempt } = this.attempt;
    this.#printed = true;
    const key = { job, part, attempt, node: this.context.node, stream, ...(this.#inResults && { inResults: true }) };
    this.context.logs.add(key, lines, isUnfinished);
  }
}

/** Connects the output of a command's items to the storage, the log and the events of its job. */
function openOutputs(scope: AttemptScope, logs: AttemptLogs): ItemOutputs {
  const { context } = scope;
  const { job, command } = scope.spec;
  const slot = scope.assignment.jobSlot;
  const { node, clock, outputStorage, writePage = scope.environment.copy?.writePage } = context;
  const run = command?.live === true ? context.createId() : undefined;
  const send = (pieces: OutputPiece[]): Promise<void> =>
    context.logs.append({ event: 'output', job, at: clock.now(), node, run: run ?? '', slot, pieces });
  return new ItemOutputs({
    logBytesMax: scope.bounds.logBytes,
    mask: scope.environment.mask,
    findItemText: scope.items.findText,
    onLost: (item) => scope.stopper.stop('disk', item),
    startUpload: () => new Upload((bytes) => outputStorage.store(freeAfterUse(bytes), job, writePage)),
    origin: { ...(command?.timed === true && { node }), ...(run !== undefined && { run }) },
    live: run === undefined ? undefined : new LiveOutput(clock, send),
    // A command that returns JSON has only a value as its result.
    log: (text) => {
      doubtCopy(scope);
      logs.hearItem(text, command?.results === 'text');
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
