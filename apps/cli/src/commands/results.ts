import { type ClusterClient, ProblemError, followCompletedLines } from '@das/api-client';
import { type JobView, api, getResultKind, isJobEnded } from '@das/contracts';
import { ProofFolder } from '@das/workspace';
import { withJobHint } from '../client/cli-client.js';
import { readWholeLines } from '../client/read-whole-lines.js';
import { withWaitNotes } from '../client/wait-notes.js';
import type { Context, GlobalOptions } from '../context.js';
import { UsageError, parseOutputName } from '../core/parse.js';
import { ExitError, exitCodes } from '../errors.js';
import { listInterrupted } from '../modes/series/leftovers.js';
import { printCauses } from '../output/account.js';
import { type Destination, openDestination } from '../output/destination/destination.js';
import { checkOutputFolder } from '../output/destination/output-folder.js';
import { readRepeatNotes } from '../output/event.js';
import { CommandResults, printsBytes } from '../output/items/command-results.js';
import { formatNextSteps, formatOutcome } from '../output/job.js';
import { FollowedResult, NullResults } from '../output/result-stream.js';
import { OutputError } from '../process-io.js';
import { deliverFiles } from './files.js';
import { openJobHosts } from './hosts/open-hosts.js';
import { type Downloads, findPendingDownloads, formatResumeCommand } from './resume.js';
import { watchJob } from './watch-job.js';

export interface ResultsOptions extends GlobalOptions, Downloads {
  readonly follow?: boolean;
  readonly unordered?: boolean;
  readonly partial?: boolean;
}

type Reader = Context<Pick<ResultsOptions, 'withItems' | 'unordered' | keyof GlobalOptions>>;

type Write = (bytes: Uint8Array) => Promise<void>;

/**
 * `das results ID`: waits for the end of the job, and prints the result as NDJSON. With `--follow`, prints each result when it arrives.
 * Such results are provisional until the job succeeds.
 */
export async function printResults(context: Context<ResultsOptions>, id: string): Promise<void> {
  const { follow, output, partial, unordered } = { ...context.options, ...checkUnordered(context.options) };
  const { table } = parseOutputName(output);
  if (unordered === true && table !== undefined)
    throw new UsageError('--unordered cannot write a table', { field: '--unordered', hint: 'omit it' });
  if (follow === true && partial === true)
    throw new UsageError('--partial and --follow cannot be combined', { field: '--partial', expected: 'one of them' });
  await checkOutputFolder(context.options, context.io);
  const client = await context.createClient();
  const job = await client.call(api.getJob, { job: id });
  const [interrupted] = await Promise.all([listInterrupted(new ProofFolder(context.io.env), job), client.learn()]);
  // The watch of a running job shows these notes itself.
  const repeats = isJobEnded(job.state) ? await readRepeatNotes(client, job) : [];
  for (const note of [...repeats, ...interrupted, ...listRowNotes(job, context.options)]) context.note(note);
  const isFollowed =
    isUnordered(job, context.options) || (follow === true && !isJobEnded(job.state) && table === undefined);
  const resume = formatResumeCommand(job.id, context.options);
  if (partial !== true && printsBytes(job)) return withJobHint(job.id, printCommand(context, client, job), resume);
  if (partial !== true && !isFollowed) return withJobHint(job.id, downloadAfterEnd(context, client, job), resume);
  const copying =
    partial === true
      ? copyPartial(context, client, job, output)
      : withWaitNotes(
          { client, job },
          copy(context, job, output, (write, signal) => copyFollowed(context, client, job, write, signal)),
        );
  await withJobHint(job.id, copying, resume);
  if (partial === true) printCauses(context, job);
  await deliverFiles(context, job, context.options.outputDir);
}

/** Prints what `das run` prints for a command, whatever the state of its job is. */
async function printCommand(context: Context<ResultsOptions>, client: ClusterClient, given: JobView): Promise<void> {
  const { options } = context;
  const results = new CommandResults(context, client, given, false);
  const stop = new AbortController();
  const watching = isJobEnded(given.state)
    ? given
    : waitForEnd(context, client, given, { signal: stop.signal, results });
  const [job] = await Promise.all([watching, results.follow(stop.signal)]).finally(() => stop.abort());
  const hasFlags = (options.output ?? options.outputDir ?? options.withItems) !== undefined;
  const pending = hasFlags || job.state === 'cancelled' ? {} : await findPendingDownloads(context, client, job);
  const output = results.isStreamed ? pending.output : (options.output ?? '-');
  if (output !== undefined) await copyResults({ ...context, options: { ...options, ...pending } }, client, job, output);
  if (pending.output !== undefined) context.note(`the result is in ${pending.output}`);
  printCauses(context, job);
  if (job.state === 'succeeded') return deliverFiles(context, job, options.outputDir ?? pending.outputDir);
  failWithOutcome(context, job);
}

function failWithOutcome({ report, options }: Context<ResultsOptions>, job: JobView): never {
  report(job, ...formatOutcome(job), ...formatNextSteps(job, options.outputDir));
  throw new ExitError(exitCodes.failed);
}

/** Waits for a job, and writes its output where the flags say. Without flags, also completes the downloads of `das run`. */
async function downloadAfterEnd(
  context: Context<ResultsOptions>,
  client: ClusterClient,
  given: JobView,
): Promise<void> {
  const { io, options } = context;
  const job = await waitForEnd(context, client, given);
  printCauses(context, job);
  if (job.state !== 'succeeded') {
    await printExisting(context, client, job);
    // A program gets the error with which the cluster refuses the result.
    const request = () =>
      copyResults(context, client, job, options.output).then(() => deliverFiles(context, job, options.outputDir));
    return context.printEither({ text: async () => failWithOutcome(context, job), json: request });
  }
  const hasFlags = (options.output ?? options.outputDir ?? options.withItems) !== undefined;
  const pending = hasFlags ? {} : await findPendingDownloads(context, client, job);
  if (pending.output !== undefined) {
    await copyResults({ ...context, options: { ...options, ...pending } }, client, job, pending.output);
    context.note(`the result is in ${pending.output}`);
  }
  // As with `das run`, a download replaces the printed result. But a pipe must not depend on the flags of an earlier command.
  const isReplaced = hasFlags
    ? (options.output ?? options.withItems) === undefined
    : io.screen !== undefined && (pending.output ?? pending.outputDir) !== undefined;
  if (!isReplaced) await copyResults(context, client, job, options.output);
  await deliverFiles(context, job, options.outputDir ?? pending.outputDir);
}

/** Prints the results of a job that has failed or was cancelled. A file would look complete, so only `--partial` writes one. */
async function printExisting(context: Context<ResultsOptions>, client: ClusterClient, job: JobView): Promise<void> {
  const { functions, items } = job;
  const { output = '-', outputDir } = context.options;
  if (!functions.map || functions.reduce || items.committed === 0 || outputDir !== undefined) return;
  if (output === '-') return copyPartial(context, client, job, output);
  context.note(`${output} is not written, because results are missing; add --partial to write the others`);
}

/** Returns the option that `--unordered` implies. @throws UsageError if other options exclude it. */
export function checkUnordered({
  unordered,
  partial,
  withItems,
  detach,
}: ResultsOptions & { readonly detach?: boolean }) {
  if (unordered !== true) return {};
  const others = { '--partial': partial, '--with-items': withItems, '--detach': detach };
  const [other] = Object.entries(others).find(([, isSet]) => isSet) ?? [];
  if (other === undefined) return { follow: true };
  throw new UsageError(`--unordered and ${other} cannot be combined`, {
    field: '--unordered',
    expected: 'one of them',
  });
}

const isUnordered = ({ functions }: JobView, { unordered }: Reader['options']): boolean =>
  unordered === true && getResultKind(functions) === 'map';

async function waitForEnd(
  context: Context<ResultsOptions>,
  client: ClusterClient,
  job: JobView,
  printing?: { readonly signal: AbortSignal; readonly results: CommandResults },
): Promise<JobView> {
  if (isJobEnded(job.state)) return job;
  if (printing === undefined)
    context.note(`job ${job.id} is ${job.state}; waiting for its end (--follow prints results as they arrive)`);
  const hosts = await openJobHosts(context, client, { names: Object.keys(job.hosts ?? {}) });
  const stop = new AbortController();
  // Without a listener, Ctrl-C would leave the progress bar behind.
  const removeListener = context.io.onInterrupt(() => stop.abort(new ExitError(exitCodes.cancelled)));
  const signal = AbortSignal.any([stop.signal, ...(printing ? [printing.signal] : [])]);
  try {
    const ended = await watchJob(context, client, job, { ...printing, signal }).finally(removeListener);
    await hosts?.finishPrompts(stop.signal);
    return ended;
  } finally {
    await hosts?.close();
  }
}

/** Returns a note if `--with-items` or `--unordered` has no effect on the result of a job. */
export const listRowNotes = ({ functions }: JobView, { withItems, unordered }: Reader['options']): string[] =>
  (withItems ?? unordered) === true && getResultKind(functions) !== 'map'
    ? [
        `${withItems ? '--with-items adds no items' : '--unordered has no effect'}, because the result comes from reduce, gather or main`,
      ]
    : [];

/** Reads a result in the form that the options and the name of the output file request. */
function readResults(
  context: Reader,
  client: ClusterClient,
  job: JobView,
  { output, signal, ...mode }: { output?: string | undefined; signal: AbortSignal; follow?: true; partial?: true },
): AsyncIterable<Uint8Array> {
  const format = parseOutputName(output).table ?? (context.options.withItems === true ? 'ndjson' : undefined);
  if (format !== undefined) return readWholeLines(client, api.getRows, { job: job.id, format, ...mode }, { signal });
  if (mode.partial) return readWholeLines(client, api.getResults, { job: job.id, partial: true }, { signal });
  return mode.follow
    ? readWholeLines(client, api.followResults, { job: job.id }, { signal })
    : readWholeLines(client, api.getResults, { job: job.id }, { signal });
}

/** Copies the result of an ended job to standard output or a file. The file appears under its final name when the result is complete. */
export function copyResults(
  context: Reader,
  client: ClusterClient,
  job: JobView,
  output: string | undefined,
): Promise<void> {
  return copy(context, job, output, async (write, signal) => {
    if (printsBytes(job)) return new CommandResults(context, client, job, true).copy(output ?? '-', write, signal);
    const nulls = new NullResults();
    for await (const bytes of readResults(context, client, job, { output, signal })) {
      nulls.take(bytes);
      await write(bytes);
    }
    const note = nulls.note(job);
    if (note !== undefined) context.note(note);
  });
}

/**
 * Copies the results of the items that are done. The results are always JSON, even for a command, because each line also contains the
 * number of the item.
 */
function copyPartial(context: Reader, client: ClusterClient, job: JobView, output: string | undefined): Promise<void> {
  return copy(context, job, output, async (write, signal) => {
    for await (const bytes of readResults(context, client, job, { output, signal, partial: true })) await write(bytes);
  });
}

/** Copies results while they arrive. If the job does not succeed, prints the reason and throws. @throws ExitError. */
async function copyFollowed(
  context: Reader,
  client: ClusterClient,
  job: JobView,
  write: Write,
  signal: AbortSignal,
): Promise<void> {
  const followed = await takeFollowed(context, client, job, write, signal);
  // If the job restarts during the copy, its results belong to a new generation. The copy can then contain lines of both generations. So
  // the copy is valid only if the job has succeeded and its generation has not changed.
  const now = await client.call(api.getJob, { job: job.id }, { signal });
  printCauses(context, now);
  if (now.state === 'succeeded' && now.generation === job.generation) return followed.takeKept();
  printOutcome(context, now);
  throw new ExitError(now.state === 'cancelled' ? exitCodes.cancelled : exitCodes.failed);
}

async function takeFollowed(
  context: Reader,
  client: ClusterClient,
  job: JobView,
  write: Write,
  signal: AbortSignal,
): Promise<FollowedResult> {
  const followed = new FollowedResult(write);
  if (isUnordered(job, context.options))
    for await (const lines of followCompletedLines(client, job.id, signal))
      await write(Buffer.from(lines.map((line) => (line.startsWith('{"item":') ? `${line}\n` : '')).join('')));
  else
    for await (const bytes of readResults(context, client, job, { signal, follow: true })) await followed.take(bytes);
  return followed;
}

/**
 * Prints the results of a new job while they arrive. Returns a function for the time after the job has succeeded. It prints the last line.
 * That function throws ExitError if the printed lines are not valid, because the job has restarted.
 */
export async function printFollowed(
  context: Reader,
  client: ClusterClient,
  job: JobView,
  signal: AbortSignal,
): Promise<(ended: JobView) => Promise<void>> {
  const followed = await takeFollowed(context, client, job, (bytes) => context.io.out(bytes), signal).catch(
    async (thrown: unknown) => {
      // The cluster refuses the results of a job that has already failed. The caller reports this failure.
      if (!(thrown instanceof ProblemError)) throw thrown;
      const { state } = await client.call(api.getJob, { job: job.id }, { signal });
      if (state !== 'failed' && state !== 'cancelled') throw thrown;
    },
  );
  return async (ended) => {
    if (ended.generation === job.generation) return followed?.takeKept();
    printOutcome(context, ended);
    throw new ExitError(exitCodes.failed);
  };
}

function printOutcome({ report }: Context, job: JobView): void {
  const restart = `error: job ${job.id} restarted because split() returned different items; request its results again`;
  report(job, ...(isJobEnded(job.state) && job.state !== 'succeeded' ? formatOutcome(job) : [restart]));
}

/**
 * Copies a result to its destination. After an error, discards the incomplete copy. If the result cannot be written, adds the hint that the
 * cluster keeps the result.
 */
async function copy(
  { io }: Context,
  { id }: JobView,
  output: string | undefined,
  fill: (write: Write, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  try {
    const into = await openDestination(output, io);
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
      hint: `the cluster keeps the result; use \`das results ${id} --output FILE\``,
    });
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
