import type { Readable } from 'node:stream';
import { type ClusterClient, Condition, JobFeeder, abandonJob, followCompletedLines, hasCode } from '@das/api-client';
import { type JobView, api, getResultKind, nameItem } from '@das/contracts';
import type { Context } from '../../context.js';
import type { Upload } from '../../input/input.js';
import { liveInput, readLiveItems } from '../../input/live-items.js';
import type { JobMode } from '../../modes/mode.js';
import { JobResults } from '../../output/job-results.js';
import { indentText } from '../../output/job.js';
import type { CommandResults } from '../../output/items/command-results.js';
import { type Outcome, type ResultForm, ResultWindow, parseOutcome } from '../../output/result-window.js';
import type { OutputPlan } from '../../plan/output.js';

/** A job, with what feeds it and what is printed. */
export interface PipedJob {
  readonly job: JobView;
  readonly upload: Upload | undefined;
  readonly mode: JobMode;
  readonly output: OutputPlan;
  readonly batchSize?: number | undefined;
}

/** Maximum time for the cancellation after an error (ms). If it fails, the lease of the job runs out. */
const cancelMs = 3_000;
/** Maximum length of an item in the report of its failure. */
const shownCharsMax = 200;

/**
 * Feeds an open job from standard input, and prints its results while they arrive. Resolves when the job has ended, like
 * {@link JobResults.printFollowed}. If the output is closed or a request fails, cancels the job. `results` prints the output of a command.
 * @throws UsageError for input that is not valid, after the results of the items before it.
 */
export async function runPipe(
  context: Context,
  client: ClusterClient,
  piped: PipedJob,
  given: AbortSignal,
  results?: CommandResults,
): Promise<((ended: JobView) => Promise<void>) | void> {
  const { job, output } = piped;
  const stop = new AbortController();
  const signal = AbortSignal.any([given, stop.signal]);
  const pipe = new Pipe(context, client, piped, signal);
  pipe.feed().catch((thrown: unknown) => stop.abort(thrown));
  try {
    // Results of `reduce` and `gather` appear after the last item, so the input cannot wait for them.
    const printRest = await (results
      ? pipe.printCommand(results)
      : pipe.hasItemResults
        ? pipe.print()
        : new JobResults(context, client, job, output).printFollowed(signal));
    if (pipe.inputFailure) throw pipe.inputFailure.thrown;
    return printRest;
  } catch (thrown) {
    if (!given.aborted) await abandonJob(client, job.id, cancelMs, job.workspace === undefined ? {} : { soon: true });
    throw stop.signal.aborted ? stop.signal.reason : thrown;
  } finally {
    stop.abort();
    pipe.close();
  }
}

/** Connects standard input and standard output through an open job. The input is read only as fast as results are printed. */
class Pipe {
  /** Why the input ended early. */
  inputFailure: { readonly thrown: unknown } | undefined;
  readonly hasItemResults: boolean;
  readonly #feeder: JobFeeder;
  readonly #window: ResultWindow;
  readonly #changes: Condition;

  constructor(
    private readonly context: Context,
    private readonly client: ClusterClient,
    private readonly piped: PipedJob,
    private readonly signal: AbortSignal,
  ) {
    const { job, mode, output } = piped;
    this.hasItemResults = getResultKind(job.functions) === 'map';
    this.#feeder = new JobFeeder(client, job.id, liveInput.leaseMs, mode.headers);
    this.#window = new ResultWindow(chooseResultForm(output), piped.batchSize);
    this.#changes = new Condition(signal);
  }

  /** Adds the items, and seals the job at the end of the input. @throws ProblemError, NoClusterError. */
  async feed(): Promise<void> {
    const { signal } = this.#feeder;
    // A request can fail while the input is silent.
    const failed = new Promise<never>((_, reject) =>
      signal.addEventListener('abort', () => reject(signal.reason as Error)),
    );
    try {
      await Promise.race([this.#addAll().then(() => this.#feeder.seal()), failed]);
    } catch (thrown) {
      if (!hasCode(thrown, 'JOB_CLOSED')) throw thrown;
      // The caller reports a job that was cancelled or has failed. A job that was sealed by others must not look complete.
      const { state } = await this.client.call(api.getJob, { job: this.piped.job.id }, { signal: this.signal });
      if (state !== 'cancelled' && state !== 'failed') throw thrown;
    }
  }

  /** Prints the results of the items, and reports each failure at once. Resolves when the job has ended. */
  async print(): Promise<void> {
    for await (const lines of followCompletedLines(this.client, this.piped.job.id, this.signal)) {
      let text = '';
      for (const line of lines) {
        const outcome = parseOutcome(line);
        if (outcome?.error !== undefined) this.#report(outcome);
        if (outcome !== undefined) text += this.#window.take(line, outcome);
      }
      if (text !== '') await this.context.io.out(text);
      this.#changes.notify();
    }
  }

  /** Like {@link print}, for the output of a command. */
  printCommand(results: CommandResults): Promise<void> {
    return results.follow(this.signal, (count, outcomes) => {
      for (const outcome of outcomes) if (outcome.error !== undefined) this.#report(outcome);
      this.#window.forget(count);
      this.#changes.notify();
    });
  }

  /** Stops all requests, and closes standard input, which would keep this process running. */
  close(): void {
    this.#feeder.close();
    (this.context.io.stdin as Readable).destroy();
  }

  async #addAll(): Promise<void> {
    for await (const item of this.#readItems()) {
      if (this.hasItemResults) this.#window.add(item);
      this.piped.mode.grantItem?.(item);
      await this.#feeder.add(item);
      if (!this.#window.hasRoom) await this.#changes.waitUntil(() => this.#window.hasRoom);
    }
  }

  async *#readItems(): AsyncGenerator<string, void> {
    const { io, note } = this.context;
    const { upload } = this.piped;
    try {
      const own = upload?.liveItems?.();
      const format = own ? ({ format: 'ndjson' } as const) : upload?.liveFormat;
      yield* readLiveItems(own ?? (io.stdin as Readable), { format: 'lines', ...format, note });
    } catch (thrown) {
      // The result of `reduce` or `gather` would look complete, although items are missing.
      if (!this.hasItemResults) throw thrown;
      this.inputFailure = { thrown };
    }
  }

  #report({ item, error }: Pick<Outcome, 'item' | 'error'>): void {
    const shown = this.#window.getItem(item).slice(0, shownCharsMax);
    this.context.report(
      { event: 'failure', item, error },
      `${nameItem(item)} failed: ${indentText(error?.message ?? '')}\n  item: ${shown}`,
    );
  }
}

function chooseResultForm({ unordered, withItems }: OutputPlan): ResultForm {
  if (unordered === true) return 'labelled';
  return withItems === true ? 'rows' : 'json';
}
