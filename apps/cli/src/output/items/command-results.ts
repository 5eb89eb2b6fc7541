/* Prints the results of a command with items, in the form that the options request (ADR 24). */
import { type ClusterClient, followCompletedLines, followJob } from '@das/api-client';
import {
  type CommandOutcome,
  type JobEvent,
  type JobView,
  api,
  getMode,
  parseCommandOutcome,
  splitPages,
} from '@das/contracts';
import { resolveOwnHome } from '@das/cluster-home';
import { readTable } from '../read-table.js';
import { readWholeLines } from '../../client/read-whole-lines.js';
import type { Context } from '../../context.js';
import { parseOutputName } from '../../core/parse.js';
import type { OutputPlan } from '../../plan/output.js';
import {
  type Decoration,
  type ReadObject,
  type Write,
  BatchWriter,
  ItemPrinter,
  createItemReader,
} from './item-printer.js';
import { LivePrinter } from './live-printer.js';
import { PrintProgress } from './print-progress.js';

/** The effects of the options of GNU parallel. `json` is the JSON text of an item. */
export interface GnuPrinting {
  /** Whether this process must see the end of the job. */
  readonly writesFiles: boolean;
  hideLogged(outcome: CommandOutcome): CommandOutcome;
  decorate(job: JobView, json: string, item: number, slot: number | undefined): Decoration;
  /** Completes the output and the joblog of earlier jobs. Further calls only wait for the first one. */
  begin(job: JobView, source: OutputSource): Promise<void>;
  writeFiles(job: JobView, source: OutputSource): Promise<void>;
}

/** The results from which the files of `--joblog` and `--results` are written. */
export interface OutputSource {
  readonly readJob: (job: string) => JobReader;
  /** Reads the results that the current job has now. */
  readonly readStored: () => AsyncIterable<CommandOutcome[]>;
  readonly readObject: ReadObject;
  readonly waitForOutput: PrintProgress['waitFor'];
}

/** The ended items of one job in their order, and their JSON texts. */
export interface JobReader {
  readonly batches: AsyncIterable<CommandOutcome[]>;
  readonly readItem: (item: number) => Promise<string>;
  readonly print: (outcomes: readonly CommandOutcome[]) => Promise<void>;
}

export type Printing = OutputPlan & { readonly gnuOutput?: GnuPrinting | undefined };

/** Returns whether the results of a job are the output of a command, and no JSON values. */
export const printsBytes = ({ outputFormat }: JobView): boolean => outputFormat === 'text';

/** Receives the number of further items that were printed, and those of them that were printed as bytes. */
export type PrintListener = (count: number, outcomes: readonly CommandOutcome[]) => void;

/** The results of one job. `isWatched`: this process has submitted the job, and a terminal shows its standard error while it runs. */
export class CommandResults {
  readonly #progress = new PrintProgress();

  constructor(
    private readonly context: Context,
    private readonly client: ClusterClient,
    private readonly job: JobView,
    private readonly plan: Printing,
    private readonly isWatched: boolean,
  ) {}

  /** Whether {@link follow} prints the results. A file gets them when the job has ended, and so do rows without `--follow`. */
  get isStreamed(): boolean {
    const { output = '-', withItems, follow } = this.plan;
    return output === '-' && (withItems !== true || follow === true);
  }

  /** Whether {@link follow} prints the standard error of the items. */
  get printsErrors(): boolean {
    const { io, jobErrors } = this.context;
    const { lineBuffer, traces } = this.plan.gnu;
    return jobErrors === 'bytes' && (!this.isWatched || !io.terminal || (lineBuffer ?? traces) === true);
  }

  /** Prints each item as soon as it can. Resolves when the job has ended, whatever its state. @throws OutputClosedError, OutputError. */
  async follow(signal: AbortSignal, onPrinted?: PrintListener): Promise<void> {
    try {
      await this.plan.gnuOutput?.begin(this.job, this.#createSource(signal));
      await this.#printAll(signal, (count, outcomes) => {
        this.#progress.add(count);
        onPrinted?.(count, outcomes);
      });
    } finally {
      this.#progress.end();
    }
  }

  #chooseStreams(): BatchWriter['into'] {
    // As in GNU parallel, the files of `--results` take the place of the output.
    if (this.plan.gnu.resultsDir !== undefined) return {};
    const { io } = this.context;
    // The output of strangers must not control a terminal.
    const isTrusted = this.isWatched && getMode(this.job) === 'workspace';
    return {
      stderr: this.printsErrors ? (bytes) => io.write('stderr', bytes, isTrusted) : undefined,
      stdout: this.isStreamed ? (bytes) => io.write('stdout', bytes, isTrusted) : undefined,
    };
  }

  async #printAll(signal: AbortSignal, onPrinted: PrintListener): Promise<void> {
    const { io } = this.context;
    const { gnu } = this.plan;
    const { stdout, stderr } = this.#chooseStreams();
    const lines = stdout && this.#readJson(signal);
    if (gnu.lineBuffer === true) return this.#printLive({ stdout, stderr }, signal, onPrinted);
    if (lines === undefined) return this.#printBytes({ stdout, stderr }, signal, onPrinted);
    await Promise.all([this.#printLines(lines, io.out, onPrinted), stderr && this.#printBytes({ stderr }, signal)]);
  }

  /** Writes the files of `--joblog` and `--results`. It waits for {@link follow}, which must run at the same time. */
  async writeFiles(signal: AbortSignal): Promise<void> {
    const { gnuOutput } = this.plan;
    if (gnuOutput?.writesFiles === true) await gnuOutput.writeFiles(this.job, this.#createSource(signal));
  }

  #createSource(signal: AbortSignal): OutputSource {
    const { withItems, unordered } = this.plan;
    // The forms with JSON have all items of the current job, whatever the joblog says.
    const isJson = withItems === true || unordered === true || !this.context.allowsBytes;
    const readJob = (job: string): JobReader => {
      const printer = this.#createPrinter(isJson ? {} : this.#chooseStreams(), signal, job);
      return {
        batches: this.#readOutcomes(signal, job),
        readItem: createItemReader(this.client, job, signal),
        print: (outcomes) => printer.print(outcomes),
      };
    };
    return {
      readJob,
      readStored: () => this.#readStored(signal),
      readObject: this.#readObjects(signal),
      waitForOutput: async (count) => (isJson ? count : this.#progress.waitFor(count)),
    };
  }

  async *#readStored(signal: AbortSignal): AsyncGenerator<CommandOutcome[], void> {
    const body = readWholeLines(this.client, api.getResults, { job: this.job.id, partial: true }, { signal });
    for await (const lines of splitPages(body)) yield lines.map(parseCommandOutcome);
  }

  /** Writes the results of the ended job, in the form that the name of the file requests. */
  async copy(write: Write, signal: AbortSignal): Promise<void> {
    const format = parseOutputName(this.plan.output).table;
    const bytes = format
      ? readTable(
          this.context,
          this.client,
          { job: this.job.id, format, rawCells: this.plan.rawCells, partial: true },
          signal,
        )
      : this.#readJson(signal);
    if (bytes === undefined) return this.#printBytes({ stdout: write }, signal);
    for await (const piece of bytes) await write(piece);
  }

  #readObjects(signal: AbortSignal): ReadObject {
    const { client, context } = this;
    return async function* (object) {
      // Most jobs have no large output.
      const { readStoredOutput } = await import('./stored-output.js');
      yield* readStoredOutput(client, resolveOwnHome(context.options, context.io), object, signal);
    };
  }

  #createPrinter(into: BatchWriter['into'], signal: AbortSignal, job: string = this.job.id): ItemPrinter {
    const { gnuOutput, gnu } = this.plan;
    const readItem = createItemReader(this.client, job, signal);
    const isDecorated = (gnu.tagString ?? gnu.verbose ?? gnu.traces) !== undefined;
    const decorate = isDecorated
      ? gnuOutput &&
        (async (item: number, slot: number | undefined) =>
          gnuOutput.decorate(this.job, await readItem(item), item, slot))
      : undefined;
    return new ItemPrinter(new BatchWriter(into), this.#readObjects(signal), decorate);
  }

  #printBytes(into: BatchWriter['into'], signal: AbortSignal, onPrinted?: PrintListener): Promise<void> {
    return this.#printWith(this.#createPrinter(into, signal), signal, onPrinted);
  }

  async #printLive(into: BatchWriter['into'], given: AbortSignal, onPrinted?: PrintListener): Promise<void> {
    const { clock, note } = this.context;
    const stop = new AbortController();
    const signal = AbortSignal.any([given, stop.signal]);
    const onError = (error: unknown): void => stop.abort(error);
    const live = new LivePrinter(this.#createPrinter(into, signal), {
      clock,
      note,
      keepsOrder: this.plan.gnu.keepsOrder === true,
      onError,
    });
    const onEvent = (event: JobEvent): void => void (event.event === 'output' && live.add(event));
    // The results are complete without the events.
    followJob(this.client, this.job.id, onEvent, signal, { output: true }).catch(() => undefined);
    try {
      await this.#printWith(live, signal, onPrinted);
    } catch (thrown) {
      throw stop.signal.aborted ? stop.signal.reason : thrown;
    } finally {
      live.close();
      stop.abort();
    }
  }

  async #printWith(printer: ItemPrinter | LivePrinter, signal: AbortSignal, onPrinted?: PrintListener): Promise<void> {
    for await (const outcomes of this.#readOutcomes(signal)) {
      await printer.print(outcomes);
      onPrinted?.(outcomes.length, outcomes);
    }
  }

  async #printLines(lines: AsyncIterable<Uint8Array>, write: Write, onPrinted?: PrintListener): Promise<void> {
    for await (const bytes of lines) {
      await write(bytes);
      onPrinted?.(
        bytes.reduce((count, byte) => count + Number(byte === 0x0a), 0),
        [],
      );
    }
  }

  /** Returns the results as JSON lines, or undefined if the options request their bytes. */
  #readJson(signal: AbortSignal): AsyncIterable<Uint8Array> | undefined {
    const { client, job } = this;
    const { withItems, unordered } = this.plan;
    if (unordered === true)
      return toBytes(followCompletedLines(client, job.id, signal), (line) => (isOutcome(line) ? `${line}\n` : ''));
    if (withItems === true)
      return readWholeLines(client, api.getRows, { job: job.id, follow: true, partial: true }, { signal });
    if (this.context.allowsBytes) return undefined;
    return toBytes(this.#readOutcomes(signal), ({ output, error }) => `${JSON.stringify({ ...output, error })}\n`);
  }

  async *#readOutcomes(signal: AbortSignal, job: string = this.job.id): AsyncGenerator<CommandOutcome[], void> {
    for await (const lines of followCompletedLines(this.client, job, signal, true))
      yield lines
        .filter(isOutcome)
        .map(parseCommandOutcome)
        .map((outcome) => this.plan.gnuOutput?.hideLogged(outcome) ?? outcome);
  }
}

const isOutcome = (line: string): boolean => line.startsWith('{"item":');

async function* toBytes<T>(batches: AsyncIterable<T[]>, format: (one: T) => string): AsyncGenerator<Uint8Array, void> {
  for await (const batch of batches) yield Buffer.from(batch.map(format).join(''));
}
