import type { Readable } from 'node:stream';
import { type ClusterClient, Condition, JobFeeder, abandonJob, followCompletedLines } from '@das/api-client';
import { type JobView, api, getResultKind, nameItem } from '@das/contracts';
import type { Context } from '../../context.js';
import { hasCode } from '../../errors.js';
import { type FormatFlags, type Upload, parseFormat } from '../../input/input.js';
import { liveInput, readLiveItems } from '../../input/live-items.js';
import type { JobMode } from '../../modes/mode.js';
import { indentText } from '../../output/job.js';
import type { CommandResults } from '../../output/items/command-results.js';
import { type Outcome, type ResultForm, ResultWindow, parseOutcome } from '../../output/result-window.js';
import { type ResultsOptions, printFollowed } from '../results.js';

type PipeContext = Context<FormatFlags & ResultsOptions> & {
  readonly mode: Pick<JobMode, 'headers' | 'grantItem'>;
  readonly upload?: Upload | undefined;
};

/** Maximum time for the cancellation after an error (ms). If it fails, the lease of the job runs out. */
const cancelMs = 3_000;
/** Maximum length of an item in the report of its failure. */
const shownCharsMax = 200;

/**
 * Feeds an open job from standard input, and prints its results while they arrive. Resolves when the job has ended, like
 * {@link printFollowed}. If the output is closed or a request fails, cancels the job. `results` prints the output of a command.
 * @throws UsageError for input that is not valid, after the results of the items before it.
 */
export async function runPipe(
  context: PipeContext,
  client: ClusterClient,
  job: JobView,
  given: AbortSignal,
  results?: CommandResults,
): Promise<Awaited<ReturnType<typeof printFollowed>> | void> {
  const stop = new AbortController();
  const signal = AbortSignal.any([given, stop.signal]);
  const pipe = new Pipe(context, client, job, signal);
  pipe.feed().catch((thrown: unknown) => stop.abort(thrown));
  try {
    // Results of `reduce` and `gather` appear after the last item, so the input cannot wait for them.
    const printRest = await (results
      ? pipe.printCommand(results)
      : pipe.hasItemResults
        ? pipe.print()
        : printFollowed(context, client, job, signal));
    if (pipe.inputFailure) throw pipe.inputFailure.thrown;
    return printRest;
  } catch (thrown) {
    if (!given.aborted) await abandonJob(client, job.id, cancelMs, job.workspace === undefined ? undefined : true);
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
    private readonly context: PipeContext,
    private readonly client: ClusterClient,
    private readonly job: JobView,
    private readonly signal: AbortSignal,
  ) {
    this.hasItemResults = getResultKind(job.functions) === 'map';
    this.#feeder = new JobFeeder(client, job.id, liveInput.leaseMs, context.mode.headers);
    this.#window = new ResultWindow(chooseResultForm(context.options));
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
      const { state } = await this.client.call(api.getJob, { job: this.job.id }, { signal: this.signal });
      if (state !== 'cancelled' && state !== 'failed') throw thrown;
    }
  }

  /** Prints the results of the items, and reports each failure at once. Resolves when the job has ended. */
  async print(): Promise<void> {
    for await (const lines of followCompletedLines(this.client, this.job.id, this.signal)) {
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
      this.context.mode.grantItem?.(item);
      await this.#feeder.add(item);
      if (!this.#window.hasRoom) await this.#changes.waitUntil(() => this.#window.hasRoom);
    }
  }

  async *#readItems(): AsyncGenerator<string, void> {
    const { io, options } = this.context;
    try {
      const own = this.context.upload?.liveItems?.();
      const format = own ? ({ format: 'ndjson' } as const) : parseFormat(options);
      yield* readLiveItems(own ?? (io.stdin as Readable), format ?? { format: 'lines' });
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

function chooseResultForm({ unordered, withItems }: ResultsOptions): ResultForm {
  if (unordered === true) return 'labelled';
  return withItems === true ? 'rows' : 'json';
}
