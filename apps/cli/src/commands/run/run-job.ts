import type { ClusterClient } from '@das/api-client';
import type { Hosts, JobView } from '@das/contracts';
import { ManifestFolder } from '@das/local-workspaces';
import { type FileChanges, listInterrupted } from '@das/workspace-client';
import { withJobHint } from '../../client/cli-client.js';
import { withWaitNotes } from '../../client/wait-notes.js';
import type { Context } from '../../context.js';
import { suggestsRetry } from '../../core/status/cause-lines.js';
import { formatSuspension } from '../../core/suspension.js';
import { UsageError } from '../../core/parse.js';
import { ExitError, exitCodes } from '../../errors.js';
import type { Upload } from '../../input/input.js';
import type { Draft, JobMode } from '../../modes/mode.js';
import { checkLateChanges } from '../../modes/late-changes.js';
import { printCauses, readLocalCauses } from '../../output/node-statistics.js';
import { CommandResults, printsBytes } from '../../output/items/command-results.js';
import { cancelAtOutputFailure, explainOutputFailure } from '../../output/items/output-failure.js';
import type { GnuOutput } from '../../output/items/gnu-output.js';
import { JobResults, listRowNotes } from '../../output/job-results.js';
import { formatMixedResults, formatNextSteps } from '../../output/job.js';
import { JobAnnouncer } from '../../output/opening.js';
import type { MachinePlan } from '../../plan/machines.js';
import { type OutputPlan, namesDownloads } from '../../plan/output.js';
import { deliverFiles, saveFiles } from '../files.js';
import { spreadJobs } from '../hosts/jobs-per-node.js';
import { openJobHosts } from '../hosts/open-hosts.js';
import { formatResumeCommand, formatRetryCommand } from '../resume.js';
import { RunInterrupt } from '../run-interrupt.js';
import { watchJob } from '../watch-job.js';
import { type PipedJob, runPipe } from './run-pipe.js';

type RunOutput = OutputPlan & { readonly gnuOutput?: GnuOutput | undefined };

/** A job that the cluster has accepted, and the input that this process has opened for it. */
export interface Submitted {
  readonly job: JobView;
  readonly upload?: Upload | undefined;
}

/** One job, from its submission to its result. Ctrl-C cancels it. Call {@link open}, {@link submit} and {@link complete}. */
export class JobRun {
  readonly interrupt: RunInterrupt;
  /** The newest state of the job. Undefined until the cluster has accepted it. */
  #job: JobView | undefined;
  #batchSize: number | undefined;
  #hostOption: Hosts | undefined;
  #concurrency: string | undefined;
  #announcer: JobAnnouncer | undefined;
  #hasHungUp = false;
  /** Set if the result would contain outdated items. The missing items still run, so that a later command can keep them. */
  #outdated: FileChanges['outdated'];
  /** Progress and results are read side by side. If one reader fails, the other one must not keep this process running. */
  readonly #stop = new AbortController();
  readonly #removeListener: () => void;

  private constructor(
    readonly context: Context,
    readonly mode: JobMode,
    readonly output: RunOutput,
    private readonly client: ClusterClient,
    private readonly hosts: Awaited<ReturnType<typeof openJobHosts>>,
  ) {
    this.interrupt = new RunInterrupt({ client, clock: context.clock, say: context.say });
    const removeInterrupt = context.io.onInterrupt((received) => this.#handleSignal(received));
    const removeSuspend = context.io.onSuspend?.(() => {
      if (this.#job !== undefined && !this.interrupt.cancelled) context.note(formatSuspension(this.#job));
    });
    this.#removeListener = () => (removeInterrupt(), removeSuspend?.());
  }

  /** Connects to the cluster and to the hosts. `oldHosts` are the hosts of the job that a resubmission continues. */
  static async open(
    context: Context,
    mode: JobMode,
    output: RunOutput,
    machines: MachinePlan,
    oldHosts: Hosts = {},
  ): Promise<JobRun> {
    const client = await context.createClient();
    const hosts = await openJobHosts(context, client, { named: machines.named, names: Object.keys(oldHosts) });
    const run = new JobRun(context, mode, output, client, hosts);
    try {
      const named = hosts && (await run.interrupt.waitFor(hosts.toOption()));
      run.#hostOption = named && { ...oldHosts, ...named };
      if (hosts === undefined || machines.jobs === undefined) return run;
      const names = await run.interrupt.waitFor(hosts.listNames());
      run.#concurrency = await run.interrupt.waitFor(
        spreadJobs(machines, context.note, client, run.#hostOption ?? oldHosts, names),
      );
      return run;
    } catch (thrown) {
      await run.#close();
      throw thrown;
    }
  }

  /** Sends the job to the cluster. After a refusal, it can be called again. */
  async submit(draft: Draft): Promise<JobView> {
    // A resubmission has the stored items of its job.
    if (draft.retryOf === undefined)
      await checkLateChanges(this.context).catch((thrown: unknown) => {
        draft.close?.();
        throw thrown;
      });
    const { mode, output, client, interrupt } = this;
    const spec = {
      ...draft.spec,
      ...(this.#hostOption && { hosts: this.#hostOption }),
      ...(output.detach === true && !mode.isWorkspaceJob && { unattended: true }),
      ...(this.#concurrency && { concurrency: this.#concurrency }),
    };
    this.#batchSize = draft.spec['batchSize'] as number | undefined;
    return interrupt.waitFor(mode.submit(client, { ...draft, spec, joblog: output.gnuOutput?.joblogStart }, interrupt));
  }

  /** Waits for the submission, prints the progress and the result, and closes everything. @throws ExitError unless the job succeeds. */
  async complete(submitting: Promise<Submitted>): Promise<void> {
    const { context, mode, output, client, interrupt } = this;
    const formatNext = mode.isWorkspaceJob ? formatRetryCommand : formatResumeCommand;
    try {
      const { job, upload } = await withWaitNotes({ client }, submitting);
      this.#job = job;
      interrupt.onAccepted(job.id);
      const isDone = job.items.final && (job.keptItems ?? job.reused?.items) === job.items.total;
      for (const note of listNotes(job, output)) (isDone ? context.routine : context).note(note);
      const { notes = [], outdated } = (await mode.findChanges?.(job)) ?? {};
      for (const note of notes) context.note(note);
      this.#outdated = outdated;
      await this.hosts?.explainMounts(job);
      if (output.detach === true && (await this.#mayDetach())) await context.print(job, job.id);
      else await withJobHint(job.id, this.#follow(job, upload), formatNext(job.id, output));
      this.#checkOutdated(job);
    } catch (thrown) {
      throw this.#hasHungUp ? new ExitError(exitCodes.hungUp) : interrupt.explain(thrown);
    } finally {
      await this.#close();
    }
  }

  /** Waits for the logins, whose prompts need this terminal. Returns false if the person has cancelled the job. */
  async #mayDetach(): Promise<boolean> {
    await this.hosts?.waitForLogins(this.interrupt.pressed);
    return !this.interrupt.cancelled;
  }

  /** Prints the progress and the results while the job runs, and then the rest. */
  async #follow(job: JobView, upload: Upload | undefined): Promise<void> {
    const { context, mode, output, client, interrupt } = this;
    // The cluster has not seen what the person gave, if this process has cut it into items.
    this.#announcer = new JobAnnouncer(context, upload?.isCut === true ? { ...job, input: undefined } : job);
    const signal = AbortSignal.any([interrupt.signal, this.#stop.signal]);
    const results = printsBytes(job) ? new CommandResults(context, client, job, output, true) : undefined;
    const piped = { job, upload, mode, output, batchSize: this.#batchSize };
    const printing = startPrinting(context, client, piped, signal, results);
    const watch = { signal, opening: this.#announcer.opening, results, interrupted: interrupt.pressed };
    const watching = watchJob(context, client, job, { ...watch, bar: output.gnu.bar });
    const ended = await interrupt.waitFor(Promise.race([watching, printing.then(() => watching)]));
    mode.withdrawQuestions?.();
    const lateHosts = this.hosts?.listLateHosts(ended);
    await this.hosts?.waitForRefusers(ended, interrupt.pressed);
    await this.#recordEnd(ended);
    // The notes follow all output, which would otherwise bury them.
    await this.#printEnd(ended, await printing, results).finally(() => printCauses(context, ended, lateHosts));
  }

  async #recordEnd(ended: JobView): Promise<void> {
    // Nothing is left to cancel. Ctrl-C now only stops the output of the result. A second hangup must not prevent the end of the joblog.
    if (!this.#hasHungUp) this.#removeListener();
    this.#job = ended;
    await this.hosts?.finishPrompts(this.interrupt.pressed);
  }

  async #printEnd(ended: JobView, rest: PrintedRest, results: CommandResults | undefined): Promise<void> {
    const { context, mode, output, client, interrupt } = this;
    for (const message of await listInterrupted(new ManifestFolder(context.io.env), ended)) context.note(message);
    if (rest instanceof Error) throw explainOutputFailure(ended, rest);
    this.#checkOutdated(ended);
    if (ended.state === 'succeeded') await rest?.(ended);
    this.#announcer?.printOutcome(ended, output.gnuOutput?.skippedFailures);
    for (const note of (await mode.listInDoubt?.(ended)) ?? []) context.note(note);
    await finish(context, client, ended, output, interrupt.cancelled, results);
    // The job succeeds if its last items were running, or if Ctrl-C has also ended its pipe. The person's script must stop all the same.
    if ((ended.open !== undefined || mode.isWorkspaceJob) && interrupt.cancelled)
      throw new ExitError(exitCodes.cancelled);
  }

  /** A job that has failed reports its own failure. @throws UsageError. */
  #checkOutdated({ id, state }: JobView): void {
    if (this.#outdated === undefined) return;
    const { message, advice } = this.#outdated;
    if (state !== 'failed' && state !== 'cancelled')
      throw new UsageError(message, { hint: `to keep these results, add --yes, or run das results ${id}; ${advice}` });
    for (const note of [message, advice]) this.context.note(note);
  }

  async #close(): Promise<void> {
    this.#removeListener();
    this.interrupt.close();
    this.#announcer?.opening.close();
    this.#stop.abort();
    await this.hosts?.close();
    if (this.#job !== undefined) await this.mode.leave(this.#job);
    await this.output.gnuOutput?.close();
  }

  #handleSignal(received: NodeJS.Signals | undefined): void {
    const job = this.#job;
    const { mode, output } = this;
    // An open job gets its items from this process, and a joblog its lines. Such a job cannot continue alone.
    const canContinue = !mode.isWorkspaceJob && job?.open === undefined && output.gnuOutput?.writesFiles !== true;
    if (received === 'SIGHUP' && canContinue)
      return this.interrupt.hangUp(formatResumeCommand(job?.id ?? 'last', output));
    if (!mode.isWorkspaceJob || received === undefined) return this.interrupt.press();
    this.#hasHungUp ||= received === 'SIGHUP';
    if (received === 'SIGINT') this.interrupt.press(true);
    else this.interrupt.terminate();
  }
}

/** The function that prints the rest if the job succeeds, or the reason why the output of a command has failed. */
type PrintedRest = ((ended: JobView) => Promise<void>) | Error | void;

/** Prints the results that appear while the job runs. */
async function startPrinting(
  context: Context,
  client: ClusterClient,
  piped: PipedJob,
  signal: AbortSignal,
  results: CommandResults | undefined,
): Promise<PrintedRest> {
  const { job, mode, output } = piped;
  const piping = job.open && runPipe(context, client, piped, signal, results);
  if (results === undefined) {
    if (piping !== undefined || output.follow !== true) return piping;
    const printing = new JobResults(context, client, job, output).printFollowed(signal);
    return (mode.isWorkspaceJob ? await cancelAtOutputFailure(client, job, printing) : undefined) ?? printing;
  }
  const writers = [results.writeFiles(signal), piping ?? results.follow(signal)];
  return (await Promise.all(writers.map((writing) => cancelAtOutputFailure(client, job, writing)))).find(Boolean);
}

/** Returns what the user must know about a job that was just accepted. */
function listNotes(job: JobView, output: OutputPlan): string[] {
  const mixed = formatMixedResults(job);
  return [
    ...(job.notes ?? []),
    ...listRowNotes(job, output),
    ...(mixed === undefined ? [] : [`${mixed}; \`das retry ${job.id} --all\` runs all items again`]),
    ...(output.detach === true && namesDownloads(output)
      ? [`--detach downloads nothing; to wait and download, run: ${formatResumeCommand(job.id, output)}`]
      : []),
  ];
}

async function finish(
  context: Context,
  client: ClusterClient,
  job: JobView,
  plan: RunOutput,
  interrupted: boolean,
  results: CommandResults | undefined,
): Promise<void> {
  const isPrinted = (plan.output ?? '-') === '-';
  const copy = () => new JobResults(context, client, job, plan).copy();
  // A cancelled job continues with `das retry`, so its beginning must not replace a complete file.
  if (results?.isStreamed === false && (job.state !== 'cancelled' || isPrinted)) await copy();
  if (job.state === 'succeeded') {
    if (job.items.failed > 0)
      context.report(undefined, `note: to see which items failed and why, run: das failures ${job.id}`);
    await deliverFiles(context, job, plan);
    if (results !== undefined || (plan.follow === true && isPrinted)) return;
    if (plan.outputDir !== undefined && plan.output === undefined && plan.withItems !== true) return;
    return copy();
  }
  // Without the flags of the closing note, a resubmission would fail again.
  if (job.state === 'failed' && !suggestsRetry(job, readLocalCauses(context.io, job).includes))
    context.report(undefined, ...formatNextSteps(job, plan.outputDir));
  if (job.state === 'cancelled') await keepFinishedWork(context, job, plan);
  throw new ExitError(interrupted || job.state === 'cancelled' ? exitCodes.cancelled : exitCodes.failed);
}

/** Says how a cancelled job can continue, and downloads the files of its finished items. */
async function keepFinishedWork(context: Context, job: JobView, plan: OutputPlan): Promise<void> {
  const { output, outputDir, overwrite } = plan;
  // A job cannot continue if the cancellation came before all of its items were known.
  if (job.items.final)
    context.note(`finished items are kept; continue the job with: ${formatRetryCommand(job.id, plan)}`);
  if (job.items.final && output === undefined && context.io.isOutputTerminal !== true)
    context.note('that command prints the whole output again, so redirect it in the same way');
  if (outputDir !== undefined && job.items.committed > 0) await saveFiles(context, job, outputDir, overwrite);
}
