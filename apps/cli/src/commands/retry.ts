import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import type { ClusterClient } from '@das/api-client';
import { type JobView, type Origin, type Submission, api, detectLanguage, getMode, isJobEnded } from '@das/contracts';
import { ProofFolder } from '@das/workspace';
import { withWaitNotes } from '../client/wait-notes.js';
import { type Context, withOneClient } from '../context.js';
import { UsageError } from '../core/parse.js';
import { hasCode } from '../errors.js';
import { isArchive, isFolder } from '../input/code.js';
import { importsPackages } from '../input/npm-packages.js';
import {
  createOrigin,
  describeChanges,
  isOwn,
  readSubmission,
  recallGnuOptions,
  recallOutputs,
} from '../input/origin.js';
import { type Program, checkScriptArguments, isCommand } from '../input/program.js';
import { recallMode } from '../modes/choose-mode.js';
import type { JobMode } from '../modes/mode.js';
import { awaitAbandonedJob } from '../modes/series/abandoned-jobs.js';
import { continueOpenJob } from '../modes/serving/background.js';
import { checkOutput } from '../output/destination/destination.js';
import { checkOutputFolder } from '../output/destination/output-folder.js';
import { namesHosts } from './hosts/host-options.js';
import { printResults } from './results.js';
import { openGnuOutput, prepareRetry, withCommandFields } from './run/open-gnu-output.js';
import { createSpec } from './run/run.js';
import { type RunOptions, JobRun } from './run/run-job.js';

export interface RetryOptions extends RunOptions {
  readonly all?: boolean;
}

/**
 * `das retry ID`: runs the items that failed or never ran, and prints the complete result. The items and all options that are not given
 * come from the old job.
 */
export async function retry(base: Context<RetryOptions>, id: string): Promise<void> {
  const given = withOneClient(base);
  const changes = await createSpec(given);
  const reader = await given.createClient();
  const found = await withWaitNotes({ client: reader }, reader.call(api.getJob, { job: id }));
  const job = await awaitAbandonedJob({ client: reader, proofs: new ProofFolder(given.io.env) }, found);
  if (getMode(job) === 'inPlace' && !isJobEnded(job.state) && !hasChanges(given.options, changes))
    return awaitJob(given, reader, job);
  const old = await readSubmission(reader, job);
  const mode = await recallMode(given, reader, job);
  const isInPlace = getMode(job) === 'inPlace';
  const files = isInPlace ? {} : { ...(await recallIncludes(given, old)), ...recallCommand(given, old) };
  checkCodeFlags({ ...given.options, ...files }, isInPlace ? ['entry', 'language'] : ['include', 'entry', 'language']);
  const recalled = {
    ...(await recallOutputs(given, old.origin)),
    ...(await recallGnuOptions(given, old.origin)),
    ...files,
  };
  const context = { ...given, mode, options: { ...given.options, ...recalled } };
  const { options, io } = context;
  const program = await resolveNewCode(context, old);
  if (program === undefined && old.command === undefined) checkScriptArguments(job.name, [], options);
  await checkOutput(options.output, io);
  await checkOutputFolder(options, io);
  const kept = listKeptSources(old, program);
  const stored = isInPlace ? kept.filter(({ role }) => isFrozen(role, job, old)) : kept;
  for (const note of await describeChanges(stored)) context.note(note);
  const gnuOutput = await openGnuOutput(context, true);
  const fields = gnuOutput && prepareRetry(gnuOutput, old, program, isInPlace);
  const spec = {
    ...withCommandFields(changes, fields),
    // With `-S :`, the retry has none of the old hosts.
    ...(namesHosts(options) && { hosts: {} }),
    items: options.all === true ? 'all' : 'failed',
    origin: createOrigin(context, options.script, kept),
  };
  const sent = program && {
    ...program,
    spec: withCommandFields(program.spec, isCommand(program) ? fields : undefined),
  };
  const jobRun = await JobRun.open({ ...context, gnuOutput }, namesHosts(options) ? {} : job.hosts);
  const submitting = jobRun.submit({ retryOf: job.id, program: sent, input: undefined, spec });
  await jobRun.complete(submitting.then((accepted) => ({ job: accepted })));
}

/** Returns whether the retry asks for more than the result of its job. `changes` are the fields of its submission. */
function hasChanges(options: RetryOptions, changes: Record<string, unknown>): boolean {
  const isSet = (value: unknown): boolean =>
    typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : value !== undefined;
  const { all, script, command, include } = options;
  return namesHosts(options) || [all, script, command, include, ...Object.values(changes)].some(isSet);
}

/** Continues a job that has not ended, and prints its result. As in every retry, Ctrl-C cancels the job. */
async function awaitJob(context: Context<RetryOptions>, client: ClusterClient, job: JobView): Promise<void> {
  context.note(`job ${job.id} has not ended, so it continues`);
  const view = await continueOpenJob(context, client, job).catch((thrown: unknown) => {
    if (hasCode(thrown, 'JOB_ENDED')) return job;
    throw thrown;
  });
  if (context.options.detach === true) return context.print(view, view.id);
  // A live pipe has its own reader, and a command of `das exec` has no items.
  if ((job.open ?? job.command) !== undefined) return printResults(context, job.id);
  const { origin } = await readSubmission(client, job);
  const options = { ...context.options, ...(await recallOutputs(context, origin)) };
  const mode = await recallMode(context, client, job);
  const jobRun = await JobRun.open({ ...context, options, mode }, job.hosts);
  await jobRun.complete(Promise.resolve({ job: { ...view, notes: undefined } }));
}

/** Returns whether a job in place has a copy of such a file. It reads all other files as they are now. */
const isFrozen = (role: Origin['sources'][number]['role'], job: JobView, old: Submission): boolean =>
  ({ script: old.command === undefined, input: job.inputFiles !== true, include: false })[role];

/** @throws UsageError if a flag describes new code, but the retry has none. */
function checkCodeFlags(options: RetryOptions, flags: readonly (keyof RetryOptions)[]): void {
  const name = flags.find((flag) => options[flag] !== undefined);
  if (name === undefined || options.script !== undefined || options.command !== undefined) return;
  const field = name === 'language' ? '--set language' : `--${name}`;
  throw new UsageError(`${field} describes new code, but the retry uses the code of the old job`, {
    field,
    hint: 'also give --script or --command',
  });
}

const listIncludes = ({ origin }: Submission): Origin['sources'] =>
  isOwn(origin) ? origin.sources.filter(({ role }) => role === 'include') : [];

/**
 * `--include` without new code adds files to the command of the old job. The files form one bundle, so the old ones are read again. This is
 * possible only in the folder from which they came.
 */
function recallCommand(
  { options, io }: Context<RetryOptions>,
  old: Submission,
): Pick<RetryOptions, 'command' | 'include'> {
  const { script, command, include } = options;
  if (include === undefined || (script ?? command) !== undefined) return {};
  const text = old.command?.run === 'words' ? true : old.command?.run === 'shell' ? old.code?.text : undefined;
  const paths = listIncludes(old).flatMap(({ folder, path }) => (folder === io.cwd ? [path] : []));
  if (text === undefined || (old.code?.bundle !== undefined && paths.length === 0)) return {};
  return { command: text, include: [...new Set([...paths, ...include])] };
}

/**
 * A corrected script gets the `--include` of the old script. For a corrected command, the cluster keeps the included files, unless the
 * packages of a program replace them.
 */
async function recallIncludes(
  { options, io }: Context<RetryOptions>,
  old: Submission,
): Promise<Pick<RetryOptions, 'include'>> {
  const { script, include } = options;
  if (script === undefined || include !== undefined) return {};
  const [paths, full] = [listIncludes(old).map(({ path }) => path), resolve(io.cwd, script)];
  if (paths.length === 0 || isArchive(script) || (await isFolder(full))) return {};
  const hasPackages = async (): Promise<boolean> =>
    detectLanguage(script) === 'javascript' && existsSync(full) && importsPackages({ path: basename(full), full });
  return old.command === undefined || (await hasPackages()) ? { include: paths } : {};
}

async function resolveNewCode(
  context: Context<RetryOptions> & { readonly mode: JobMode },
  old: Submission,
): Promise<Program | undefined> {
  const { options, mode } = context;
  if (options.script === undefined && options.command === undefined) return undefined;
  const command = mode.recallCommand(old.command);
  const oldWords = options.command === true && command?.run === 'words' ? command.words : [];
  const found = await mode.resolveProgram(options.script === undefined ? oldWords : [options.script], options);
  const program = command?.run === 'file' ? (found.fallback ?? found) : found;
  if (old.code?.bundle !== undefined && program.code.bundle === undefined && !keepsFiles(old, program))
    context.note('the old job has several files, but the new code has only one; --include adds files');
  for (const { path } of listIncludes(old))
    if (options.include?.includes(path) === false)
      context.note(`the old job has --include ${path}, but the retry does not`);
  return program;
}

const keepsFiles = (old: Submission, program: Program): boolean =>
  old.command !== undefined && isCommand(program) && program.code.bundle === undefined;

/** Returns the local files of the old job that the retry does not read again. */
function listKeptSources(old: Submission, program: Program | undefined): Origin['sources'] {
  const isKept = {
    input: true,
    script: program === undefined,
    include: program === undefined || keepsFiles(old, program),
  };
  return isOwn(old.origin) ? old.origin.sources.filter(({ role }) => isKept[role]) : [];
}
