import type { ClusterClient } from '@das/client';
import type { Hosts, JobView } from '@das/contracts';
import { withJobHint } from '../client/cli-client.js';
import { withWaitNotes } from '../client/wait-notes.js';
import type { Context } from '../context.js';
import { formatCount, formatShellWords } from '../core/format.js';
import type { HabitOptions } from '../core/habits/habit.js';
import type { PlacementOptions } from '../core/placement.js';
import { ExitError, exitCodes } from '../errors.js';
import type { FolderOptions } from '../input/node-paths.js';
import type { VariableOptions } from '../input/variables.js';
import type { JobMode, ModeOptions } from '../modes/mode.js';
import { CommandResults, type PrintContext, printsBytes } from '../output/items/command-results.js';
import { cancelAtOutputFailure, explainOutputFailure } from '../output/items/output-failure.js';
import { formatMixedResults, formatNextSteps, formatOutcome } from '../output/job.js';
import { Opening } from '../output/opening.js';
import { deliverFiles, saveFiles } from './files.js';
import type { HostOptions } from './hosts/host-options.js';
import { openJobHosts } from './hosts/open-hosts.js';
import { checkUnordered, copyResults, listRowNotes, printFollowed } from './results.js';
import type { InputOptions } from './open-input.js';
import { formatResumeCommand } from './resume.js';
import { RunInterrupt } from './run-interrupt.js';
import { type UploadSource, runPipe } from './run-pipe.js';
import { watchJob } from './watch-job.js';

export interface RunOptions
  extends InputOptions, ModeOptions, PlacementOptions, VariableOptions, FolderOptions, HabitOptions, HostOptions {
  readonly habitNotes?: readonly string[];
  readonly param?: readonly string[];
  readonly venv?: string;
  readonly detach?: boolean;
  readonly output?: string;
  readonly outputDir?: string;
  readonly overwrite?: boolean;
  readonly withItems?: boolean;
  readonly unordered?: boolean;
  readonly quiet?: boolean;
  readonly watch?: boolean;
}

interface RunParts {
  readonly mode: JobMode;
  /** The hosts of the job that a retry continues. */
  readonly hostNames?: readonly string[];
}

/** Submits a job, shows its progress and prints its result. Ctrl-C cancels the job. */
export async function runJob(
  given: Context<RunOptions> & UploadSource & Pick<PrintContext, 'habits'> & RunParts,
  submit: (client: ClusterClient, interrupt: RunInterrupt, ofHosts: { hosts?: Hosts }) => Promise<JobView>,
): Promise<void> {
  const context = { ...given, options: { ...given.options, ...checkUnordered(given.options) } };
  const { io, options } = context;
  const client = await context.createClient();
  const hosts = await openJobHosts(context, client, { names: given.hostNames });
  const interrupt = new RunInterrupt({ client, clock: context.clock, writeErr: io.err });
  let job: JobView | undefined;
  let opening: Opening | undefined;
  const removeListener = io.onInterrupt((received) => {
    // An open job gets its items from this process, and a joblog its lines. Such a job cannot continue alone.
    if (received === 'SIGHUP' && job?.open === undefined && context.habits?.writesFiles !== true)
      interrupt.hangUp(formatResumeCommand(job?.id ?? 'last', options));
    else interrupt.press();
  });
  // Progress and results are read side by side. If one reader fails, the other one must not keep this process running.
  const stop = new AbortController();
  const signal = AbortSignal.any([interrupt.signal, stop.signal]);
  try {
    const chosen = hosts && (await interrupt.waitFor(hosts.toOption()));
    job = await withWaitNotes({ client }, submit(client, interrupt, chosen ? { hosts: chosen } : {}));
    interrupt.onAccepted(job.id);
    for (const note of listNotes(job, options)) context.note(note);
    if (options.detach === true) await hosts?.waitForLogins(interrupt.pressed);
    if (options.detach === true && !interrupt.cancelled) return await context.print(job, job.id);
    // The cluster has not seen what the person gave, if this process has cut it into items.
    const input = context.getUpload?.()?.isCut === true ? undefined : job.input;
    opening = announce(context, { ...job, input });
    const resume = formatResumeCommand(job.id, options);
    const results = printsBytes(job) ? new CommandResults(context, client, job, true) : undefined;
    const printing = startPrinting(context, client, job, signal, results);
    const watching = watchJob(context, client, job, { signal, opening, results, interrupted: interrupt.pressed });
    const ended = await withJobHint(
      job.id,
      interrupt.waitFor(Promise.race([watching, printing.then(() => watching)])),
      resume,
    );
    // The job has ended, so there is nothing to cancel. Ctrl-C now only stops the output of the result.
    removeListener();
    job = ended;
    await hosts?.finishPrompts(interrupt.pressed);
    await context.mode.recordEnd(ended, context.clock.now());
    const rest = await withJobHint(job.id, printing, resume);
    if (rest instanceof Error) throw explainOutputFailure(ended, rest);
    if (ended.state === 'succeeded') await rest?.(ended);
    await hosts?.noteIdleHosts(client, ended);
    printOutcome(context, ended, opening, input);
    await withJobHint(job.id, finish(context, client, ended, interrupt.cancelled, results), resume);
    // Ctrl-C also stops the program that writes to the pipe, so the job can succeed before its cancellation arrives.
    if (job.open !== undefined && interrupt.cancelled) throw new ExitError(exitCodes.cancelled);
  } catch (thrown) {
    throw interrupt.explain(thrown);
  } finally {
    removeListener();
    interrupt.close();
    opening?.close();
    stop.abort();
    await hosts?.close();
    if (job !== undefined) await context.mode.leave(job);
  }
}

/**
 * Prints the results that appear while the job runs. Resolves with what remains to be printed if the job succeeds, or with the reason why
 * the output of a command has failed.
 */
async function startPrinting(
  context: Context<RunOptions> & { readonly mode: JobMode },
  client: ClusterClient,
  job: JobView,
  signal: AbortSignal,
  results: CommandResults | undefined,
): Promise<((ended: JobView) => Promise<void>) | Error | void> {
  const piping = job.open && runPipe(context, client, job, signal, results);
  if (results === undefined)
    return piping ?? (context.options.follow === true ? printFollowed(context, client, job, signal) : undefined);
  const writers = [results.writeFiles(signal), piping ?? results.follow(signal)];
  return (await Promise.all(writers.map((writing) => cancelAtOutputFailure(client, job, writing)))).find(Boolean);
}

/** Prints the ID and the input of a job. Unless a program reads these lines, or a pipe feeds the job, they wait until it has run for a while. */
function announce({ io, options, clock }: Context<RunOptions>, job: JobView): Opening {
  const opening = new Opening(clock);
  opening.add('job', () => {
    if (options.json !== true) io.err(`job ${job.id}`);
    if (job.input !== undefined) io.err(formatInput(job, options.json === true));
  });
  if (options.json === true || job.open !== undefined) opening.show();
  return opening;
}

/** After a short job, the only line also says how the input was read. */
function printOutcome({ io, options }: Context<RunOptions>, job: JobView, opening: Opening, input?: string): void {
  if (options.json === true) return io.err(JSON.stringify(job));
  if (job.state !== 'succeeded') opening.show('job');
  const remark = opening.isShown || input === undefined ? '' : `: ${input}`;
  for (const [at, line] of formatOutcome(job).entries()) io.err(at === 0 ? line + remark : line);
}

/** Returns what the user must know about a job that was just accepted. */
function listNotes(job: JobView, options: RunOptions): string[] {
  const mixed = formatMixedResults(job);
  return [
    ...(job.notes ?? []),
    ...listRowNotes(job, options),
    ...(mixed === undefined ? [] : [`${mixed}; \`das retry ${job.id} --all\` runs all items again`]),
    ...(options.detach === true && (options.output ?? options.outputDir ?? options.withItems) !== undefined
      ? [`--detach downloads nothing; to wait and download, run: ${formatResumeCommand(job.id, options)}`]
      : []),
  ];
}

async function finish(
  context: Context<RunOptions>,
  client: ClusterClient,
  job: JobView,
  interrupted: boolean,
  results: CommandResults | undefined,
): Promise<void> {
  const { io, options } = context;
  // A cancelled job continues with `das retry`, so its beginning must not replace a complete file.
  if (results?.isStreamed === false && (job.state !== 'cancelled' || (options.output ?? '-') === '-'))
    await copyResults(context, client, job, options.output);
  if (job.state === 'succeeded') {
    if (job.items.failed > 0 && options.json !== true)
      context.note(`to see which items failed and why, run: das failures ${job.id}`);
    await deliverFiles(context, job, options.outputDir);
    if (results !== undefined || (options.follow === true && (options.output ?? '-') === '-')) return;
    if (options.outputDir !== undefined && options.output === undefined && options.withItems !== true) return;
    return copyResults(context, client, job, options.output);
  }
  if (options.json !== true && job.state === 'failed')
    for (const line of formatNextSteps(job, options.outputDir)) io.err(line);
  // --watch cancels a job only in order to start a newer one.
  if (job.state === 'cancelled' && options.watch !== true) await keepFinishedWork(context, job);
  throw new ExitError(interrupted || job.state === 'cancelled' ? exitCodes.cancelled : exitCodes.failed);
}

/** Says how a cancelled job can continue, and downloads the files of its finished items. */
async function keepFinishedWork(context: Context<RunOptions>, job: JobView): Promise<void> {
  const { output, outputDir, overwrite } = context.options;
  const words = [
    ...['das', 'retry', job.id],
    ...(output === undefined ? [] : ['--output', output]),
    ...(outputDir === undefined ? [] : ['--output-dir', outputDir]),
    ...(overwrite === true ? ['--overwrite'] : []),
  ];
  // A job cannot continue if the cancellation came before all of its items were known.
  if (job.items.final) context.note(`finished items are kept; continue the job with: ${formatShellWords(words)}`);
  if (job.items.final && output === undefined && context.io.isOutputTerminal !== true)
    context.note('that command prints the whole output again, so redirect it in the same way');
  if (outputDir !== undefined && job.items.committed > 0) await saveFiles(context, job, outputDir);
}

/** Returns the line with the number of items and a description of the input. It is printed before the progress of the job. */
const formatInput = ({ items, input = '' }: JobView, isJson: boolean): string =>
  isJson
    ? JSON.stringify({ event: 'input', items: items.total, input })
    : `${formatCount(items.total, 'item')}: ${input}`;
