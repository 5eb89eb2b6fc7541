import type { ClusterClient } from '@das/api-client';
import { type JobView, api, isJobEnded } from '@das/contracts';
import { ManifestFolder } from '@das/local-workspaces';
import { listInterrupted } from '@das/workspace-client';
import { withJobHint } from '../client/cli-client.js';
import { withWaitNotes } from '../client/wait-notes.js';
import type { Context, GlobalOptions } from '../context.js';
import { UsageError, parseOutputName } from '../core/parse.js';
import { ExitError, exitCodes } from '../errors.js';
import { printCauses } from '../output/node-statistics.js';
import { checkOutputFolder } from '../output/destination/output-folder.js';
import { readRepeatNotes } from '../output/event.js';
import { CommandResults, printsBytes } from '../output/items/command-results.js';
import { formatNextSteps, formatOutcome } from '../output/job.js';
import { JobResults, isUnordered, listRowNotes } from '../output/job-results.js';
import { type Downloads, type OutputFlags, type OutputPlan, namesDownloads, planOutput } from '../plan/output.js';
import { deliverFiles } from './files.js';
import { openJobHosts } from './hosts/open-hosts.js';
import { findPendingDownloads, formatResumeCommand } from './resume.js';
import { watchJob } from './watch-job.js';

/**
 * `das results ID`: waits for the end of the job, and prints the result as NDJSON. With `--follow`, prints each result when it arrives.
 * Such results are provisional until the job succeeds.
 */
export const printResults = (context: Context<GlobalOptions & OutputFlags>, id: string): Promise<void> =>
  deliverResults(context, id, planOutput(context.options));

/** @throws ExitError unless the job succeeds. */
export async function deliverResults(context: Context, id: string, plan: OutputPlan): Promise<void> {
  const { table } = parseOutputName(plan.output);
  if (plan.unordered === true && table !== undefined)
    throw new UsageError('--unordered cannot write a table', { field: '--unordered', hint: 'omit it' });
  await checkOutputFolder(plan, context.io);
  const client = await context.createClient();
  const job = await client.call(api.getJob, { job: id });
  const [interrupted] = await Promise.all([listInterrupted(new ManifestFolder(context.io.env), job), client.learn()]);
  // The watch of a running job shows these notes itself.
  const repeats = isJobEnded(job.state) ? await readRepeatNotes(client, job) : [];
  for (const note of [...repeats, ...interrupted, ...listRowNotes(job, plan)]) context.note(note);
  await withJobHint(job.id, new Delivery(context, client, job, plan).run(), formatResumeCommand(job.id, plan));
}

/** Age from which the notes of a running job are omitted (ms). It allows for a difference between the clocks of client and cluster. */
const noteAgeMsMax = 10_000;

/** Delivers the result and the files of one job. */
class Delivery {
  /** Whether `job` is the state whose results are printed. */
  #isSettled = false;

  constructor(
    private readonly context: Context,
    private readonly client: ClusterClient,
    private job: JobView,
    private readonly plan: OutputPlan,
  ) {}

  /** As in `das run`, the closing notes follow all output, which would otherwise bury them. */
  run(): Promise<void> {
    return this.#deliver().finally(() => this.#isSettled && printCauses(this.context, this.job));
  }

  async #deliver(): Promise<void> {
    const { context, client, job, plan } = this;
    const results = this.#openResults();
    const settle = (ended: JobView): void => void this.#settle(ended);
    const isLive = plan.follow === true && !isJobEnded(job.state) && parseOutputName(plan.output).table === undefined;
    if (plan.partial === true) await results.copyPartial().then(() => settle(job));
    else if (printsBytes(job)) return this.#printCommand();
    else if (!isLive && !isUnordered(job, plan)) return this.#downloadAfterEnd();
    else await withWaitNotes({ client, job }, results.copyFollowed(settle));
    await deliverFiles(context, job, plan);
  }

  /** Prints what `das run` prints for a command, whatever the state of its job is. */
  async #printCommand(): Promise<void> {
    const { context, client, plan } = this;
    const results = new CommandResults(context, client, this.job, plan, false);
    const stop = new AbortController();
    const watching = this.#waitForEnd({ signal: stop.signal, results });
    const [job] = await Promise.all([watching, results.follow(stop.signal)]).finally(() => stop.abort());
    const pending = job.state === 'cancelled' ? {} : await this.#downloadPending();
    if (!results.isStreamed) await this.#openResults().copy();
    if (job.state !== 'succeeded') this.#fail();
    await deliverFiles(context, job, { ...plan, ...pending });
  }

  /** Waits for the job, and writes its output where the flags say. */
  async #downloadAfterEnd(): Promise<void> {
    const { context, plan } = this;
    const job = await this.#waitForEnd();
    const results = this.#openResults();
    if (job.state !== 'succeeded') {
      await this.#printExisting();
      // A program gets the error with which the cluster refuses the result.
      const request = () => results.copy().then(() => deliverFiles(context, job, plan));
      return context.printEither({ text: async () => this.#fail(), json: request });
    }
    const pending = await this.#downloadPending();
    // As with `das run`, a download replaces the printed result. But a pipe must not depend on the flags of an earlier command.
    const isReplaced = namesDownloads(plan)
      ? (plan.output ?? plan.withItems) === undefined
      : context.io.screen !== undefined && (pending.output ?? pending.outputDir) !== undefined;
    if (!isReplaced) await results.copy();
    await deliverFiles(context, job, { ...plan, ...pending });
  }

  /** Without flags, writes the result where `das run` would have written it. Returns all downloads that `das run` has left. */
  async #downloadPending(): Promise<Downloads> {
    const pending = namesDownloads(this.plan) ? {} : await findPendingDownloads(this.context, this.client, this.job);
    if (pending.output === undefined) return pending;
    await this.#openResults(pending).copy();
    this.context.note(`the result is in ${pending.output}`);
    return pending;
  }

  /** Prints the results of a job that has failed or was cancelled. A file would look complete, so only `--partial` writes one. */
  async #printExisting(): Promise<void> {
    const { functions, items } = this.job;
    const { output = '-', outputDir } = this.plan;
    if (!functions.map || functions.reduce || items.committed === 0 || outputDir !== undefined) return;
    if (output === '-') return this.#openResults().copyPartial();
    this.context.note(`${output} is not written, because results are missing; add --partial to write the others`);
  }

  async #waitForEnd(printing?: { readonly signal: AbortSignal; readonly results: CommandResults }): Promise<JobView> {
    const { context, client, job } = this;
    if (isJobEnded(job.state)) return this.#settle(job);
    if (printing === undefined)
      context.note(`job ${job.id} is ${job.state}; waiting for its end (--follow prints results as they arrive)`);
    const hosts = await openJobHosts(context, client, { names: Object.keys(job.hosts ?? {}) });
    const stop = new AbortController();
    // Without a listener, Ctrl-C would leave the progress bar behind.
    const removeListener = context.io.onInterrupt(() => stop.abort(new ExitError(exitCodes.cancelled)));
    const signal = AbortSignal.any([stop.signal, ...(printing ? [printing.signal] : [])]);
    try {
      const notesFrom = context.clock.now() - noteAgeMsMax;
      const ended = await watchJob(context, client, job, { ...printing, signal, notesFrom }).finally(removeListener);
      await hosts?.finishPrompts(stop.signal);
      return this.#settle(ended);
    } finally {
      await hosts?.close();
    }
  }

  #settle(job: JobView): JobView {
    this.#isSettled = true;
    return (this.job = job);
  }

  #openResults(downloads: Downloads = {}): JobResults {
    return new JobResults(this.context, this.client, this.job, { ...this.plan, ...downloads });
  }

  #fail(): never {
    this.context.report(this.job, ...formatOutcome(this.job), ...formatNextSteps(this.job, this.plan.outputDir));
    throw new ExitError(exitCodes.failed);
  }
}
