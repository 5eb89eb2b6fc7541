import { type ClusterClient, ProblemError, followCompletedLines } from '@das/api-client';
import { type JobView, api, getResultKind, isJobEnded } from '@das/contracts';
import { readWholeLines } from '../client/read-whole-lines.js';
import type { Context } from '../context.js';
import { parseOutputName } from '../core/parse.js';
import { ExitError, exitCodes } from '../errors.js';
import type { OutputPlan } from '../plan/output.js';
import { OutputError } from '../process-io.js';
import { type Destination, openDestination } from './destination/destination.js';
import { type Printing, CommandResults, printsBytes } from './items/command-results.js';
import { formatOutcome } from './job.js';
import { readTable } from './read-table.js';
import { FollowedResult, NullResults } from './result-stream.js';

type Write = (bytes: Uint8Array) => Promise<void>;

export const isUnordered = ({ functions }: JobView, { unordered }: OutputPlan): boolean =>
  unordered === true && getResultKind(functions) === 'map';

/** Returns a note if `--with-items` or `--unordered` has no effect on the result of a job. */
export const listRowNotes = ({ functions }: JobView, { withItems, unordered }: OutputPlan): string[] =>
  (withItems ?? unordered) === true && getResultKind(functions) !== 'map'
    ? [
        `${withItems ? '--with-items adds no items' : '--unordered has no effect'}, because the result comes from reduce, gather or main`,
      ]
    : [];

/** Copies the result of a job to the destination of a plan. A file appears under its final name when the copy is complete. */
export class JobResults {
  constructor(
    private readonly context: Context,
    private readonly client: ClusterClient,
    private readonly job: JobView,
    private readonly plan: Printing,
  ) {}

  /** Copies the result of an ended job. */
  copy(): Promise<void> {
    const { context, client, job, plan } = this;
    return this.#fill(async (write, signal) => {
      if (printsBytes(job)) return new CommandResults(context, client, job, plan, true).copy(write, signal);
      const nulls = new NullResults();
      for await (const bytes of this.#read(signal)) {
        nulls.take(bytes);
        await write(bytes);
      }
      const note = nulls.note(job);
      if (note !== undefined) context.note(note);
    });
  }

  /** Copies the results of the items that are done. They are JSON even for a command, because each line has the number of its item. */
  copyPartial(): Promise<void> {
    return this.#fill(async (write, signal) => {
      for await (const bytes of this.#read(signal, { partial: true })) await write(bytes);
    });
  }

  /** Copies results while they arrive, and then calls `onEnd`. If the job does not succeed, prints the reason. @throws ExitError. */
  copyFollowed(onEnd: (ended: JobView) => void): Promise<void> {
    return this.#fill(async (write, signal) => {
      const followed = await this.#follow(write, signal);
      const now = await this.client.call(api.getJob, { job: this.job.id }, { signal });
      onEnd(now);
      this.#checkFollowed(now);
      await followed.takeKept();
    });
  }

  /**
   * Prints the results of a new job while they arrive. Returns a function that prints the last line after the job has succeeded. That
   * function throws ExitError if the job has restarted.
   */
  async printFollowed(signal: AbortSignal): Promise<(ended: JobView) => Promise<void>> {
    const write: Write = (bytes) => this.context.io.out(bytes);
    const followed = await this.#follow(write, signal).catch(async (thrown: unknown) => {
      // The cluster refuses the results of a job that has already failed. The caller reports this failure.
      if (!(thrown instanceof ProblemError)) throw thrown;
      const { state } = await this.client.call(api.getJob, { job: this.job.id }, { signal });
      if (state !== 'failed' && state !== 'cancelled') throw thrown;
    });
    return async (ended) => {
      this.#checkFollowed(ended);
      await followed?.takeKept();
    };
  }

  /** If the job restarts during the copy, the copy can contain lines of both generations. */
  #checkFollowed(now: JobView): void {
    if (now.state === 'succeeded' && now.generation === this.job.generation) return;
    const restart = `error: job ${now.id} restarted because split() returned different items; request its results again`;
    this.context.report(now, ...(isJobEnded(now.state) && now.state !== 'succeeded' ? formatOutcome(now) : [restart]));
    throw new ExitError(now.state === 'cancelled' ? exitCodes.cancelled : exitCodes.failed);
  }

  async #follow(write: Write, signal: AbortSignal): Promise<FollowedResult> {
    const followed = new FollowedResult(write);
    if (isUnordered(this.job, this.plan))
      for await (const lines of followCompletedLines(this.client, this.job.id, signal))
        await write(Buffer.from(lines.map((line) => (line.startsWith('{"item":') ? `${line}\n` : '')).join('')));
    else for await (const bytes of this.#read(signal, { follow: true })) await followed.take(bytes);
    return followed;
  }

  /** Reads the result in the form that the plan requests. Followed results are lines, even if a table is written later. */
  #read(signal: AbortSignal, mode: { follow?: true; partial?: true } = {}): AsyncIterable<Uint8Array> {
    const { client, plan } = this;
    const job = this.job.id;
    const table = mode.follow ? undefined : parseOutputName(plan.output).table;
    if (table !== undefined)
      return readTable(this.context, client, { job, format: table, rawCells: plan.rawCells, ...mode }, signal);
    if (plan.withItems === true)
      return readWholeLines(client, api.getRows, { job, format: 'ndjson', ...mode }, { signal });
    if (mode.follow) return readWholeLines(client, api.followResults, { job }, { signal });
    return readWholeLines(client, api.getResults, { job, ...mode }, { signal });
  }

  /** After an error, discards the incomplete copy. If the result cannot be written, adds the hint that the cluster keeps it. */
  async #fill(fill: (write: Write, signal: AbortSignal) => Promise<void>): Promise<void> {
    const { io } = this.context;
    try {
      const into = await openDestination(this.plan.output, io);
      const { signal, close } = abortOnInterrupt(into, io.onInterrupt);
      try {
        await fill((bytes) => into.write(bytes), signal);
        await into.finish();
      } catch (thrown) {
        await into.abandon();
        throw thrown;
      } finally {
        close();
      }
    } catch (thrown) {
      if (!(thrown instanceof OutputError)) throw thrown;
      throw new OutputError(thrown.message, {
        hint: `the cluster keeps the result; use \`das results ${this.job.id} --output FILE\``,
      });
    }
  }
}

/**
 * If the destination has a temporary file, the first interrupt aborts the copy so that the file is deleted. A second interrupt terminates
 * the process.
 */
function abortOnInterrupt(into: Destination, onInterrupt: Context['io']['onInterrupt']) {
  const stop = new AbortController();
  if (!into.temporary) return { signal: stop.signal, close: () => undefined };
  const close = onInterrupt(() => {
    close();
    stop.abort(new ExitError(exitCodes.cancelled));
  });
  return { signal: stop.signal, close };
}
