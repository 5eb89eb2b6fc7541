/* Prints the results of a command with items, in the form that the options request (ADR 97). */
import { type ClusterClient, followCompletedLines, followJob } from '@das/api-client';
import { type CommandOutcome, type JobEvent, type JobView, api, getMode, parseCommandOutcome } from '@das/contracts';
import { resolveOwnHome } from '@das/home';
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

/** The effects of the options of GNU parallel. `json` is the JSON text of an item. */
export interface GnuPrinting {
  /** Whether this process must see the end of the job. */
  readonly writesFiles: boolean;
  hideLogged(outcome: CommandOutcome): CommandOutcome;
  decorate(job: JobView, json: string, item: number, slot: number | undefined): Decoration;
  writeFiles(job: JobView, readJob: (job: string) => JobReader, readObject: ReadObject): Promise<void>;
}

/** The ended items of one job in their order, and their JSON texts. */
export interface JobReader {
  readonly batches: AsyncIterable<CommandOutcome[]>;
  readonly readItem: (item: number) => Promise<string>;
}

export type Printing = OutputPlan & { readonly gnuOutput?: GnuPrinting | undefined };

/** Returns whether the results of a job are the output of a command, and no JSON values. */
export const printsBytes = ({ outputFormat }: JobView): boolean => outputFormat === 'text';

/** Receives the number of further items that were printed, and those of them that were printed as bytes. */
export type PrintListener = (count: number, outcomes: readonly CommandOutcome[]) => void;

/** The results of one job. `isWatched`: this process has submitted the job, and a terminal shows its standard error while it runs. */
export class CommandResults {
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
    const [{ io }, { gnu }] = [this.context, this.plan];
    // The output of strangers must not control a terminal.
    const isTrusted = this.isWatched && getMode(this.job) === 'inPlace';
    const stderr: Write | undefined = this.printsErrors ? (bytes) => io.write('stderr', bytes, isTrusted) : undefined;
    const stdout: Write | undefined = this.isStreamed ? (bytes) => io.write('stdout', bytes, isTrusted) : undefined;
    const lines = stdout && this.#readJson(signal);
    // As in GNU parallel, the files of `--results` take the place of the output.
    if (gnu.resultsDir !== undefined) return this.#printBytes({}, signal, onPrinted);
    if (gnu.lineBuffer === true) return this.#printLive({ stdout, stderr }, signal, onPrinted);
    if (lines === undefined) return this.#printBytes({ stdout, stderr }, signal, onPrinted);
    await Promise.all([this.#printLines(lines, io.out, onPrinted), stderr && this.#printBytes({ stderr }, signal)]);
  }

  /** Writes the files of `--joblog` and `--results`. They have their own reader, so they are complete even if the output fails. */
  async writeFiles(signal: AbortSignal): Promise<void> {
    const { client, job, plan } = this;
    const readJob = (id: string) => ({
      batches: this.#readOutcomes(signal, id),
      readItem: createItemReader(client, id, signal),
    });
    if (plan.gnuOutput?.writesFiles === true) await plan.gnuOutput.writeFiles(job, readJob, this.#readObjects(signal));
  }

  /** Writes the results of the ended job, in the form that the name of the file requests. */
  async copy(write: Write, signal: AbortSignal): Promise<void> {
    const format = parseOutputName(this.plan.output).table;
    const bytes = format
      ? readWholeLines(this.client, api.getRows, { job: this.job.id, format, partial: true }, { signal })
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

  #createPrinter(into: BatchWriter['into'], signal: AbortSignal): ItemPrinter {
    const { gnuOutput, gnu } = this.plan;
    const readItem = createItemReader(this.client, this.job.id, signal);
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
