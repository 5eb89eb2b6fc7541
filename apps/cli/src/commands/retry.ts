import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { type ClusterClient, hasCode } from '@das/api-client';
import {
  type JobView,
  type Origin,
  type Submission,
  api,
  detectLanguage,
  getMode,
  isJobEnded,
  hasTrait,
} from '@das/contracts';
import { ManifestFolder } from '@das/local-workspaces';
import { followImports, needsFiles } from '@das/sent-files';
import { awaitAbandonedJob } from '@das/workspace-client';
import { withWaitNotes } from '../client/wait-notes.js';
import { type Context, withOneClient, withoutFlags } from '../context.js';
import { UsageError, findGiven } from '../core/parse.js';
import { isArchive, isFolder } from '../input/code.js';
import {
  createOrigin,
  describeChanges,
  isOwn,
  readSubmission,
  inheritGnuOptions,
  inheritOutputs,
} from '../input/origin.js';
import { type Program, checkScriptArguments, isCommand } from '../input/program.js';
import { inheritMode } from '../modes/choose-mode.js';
import type { JobMode } from '../modes/mode.js';
import { continueOpenJob } from '../modes/serving/background.js';
import { checkOutput } from '../output/destination/destination.js';
import { checkOutputFolder } from '../output/destination/output-folder.js';
import type { ProgramPlan } from '../plan/program.js';
import { deliverResults } from './results.js';
import { openGnuOutput, prepareResubmission, withCommandFields } from './run/open-gnu-output.js';
import { type JobFlags, type JobPlan, planJob } from './run/plan-run.js';
import { JobRun } from './run/run-job.js';

type ResubmissionPlan = JobPlan & { readonly all: boolean };

/**
 * `das retry ID`: runs the items that failed or never ran, and prints the complete result. The items and all options that are not given
 * come from the old job.
 */
export async function retry(given: Context<JobFlags & { readonly all?: boolean }>, id: string): Promise<void> {
  const plan = { ...(await planJob(given.options, given.io)), all: given.options.all === true };
  const context = withOneClient(withoutFlags(given));
  const client = await context.createClient();
  const found = await withWaitNotes({ client }, client.call(api.getJob, { job: id }));
  const job = await awaitAbandonedJob({ client, manifests: new ManifestFolder(context.io.env) }, found);
  const continues = getMode(job) === 'workspace' && !isJobEnded(job.state) && !hasChanges(plan);
  await (continues ? awaitJob : resubmit)(context, client, job, plan);
}

async function resubmit(context: Context, client: ClusterClient, job: JobView, plan: ResubmissionPlan): Promise<void> {
  const old = await readSubmission(client, job);
  const mode = await inheritMode(context, plan.mode, client, job);
  const { isWorkspaceJob } = mode;
  const code = await recallProgram(context.io.cwd, plan.program, old, isWorkspaceJob);
  const downloads = await inheritOutputs(context, plan.output, old.origin);
  const output = { ...plan.output, ...downloads, gnu: await inheritGnuOptions(context, old.origin) };
  const program = await resolveNewCode(context, mode, code, old);
  if (program === undefined && old.command === undefined) checkScriptArguments(job.name, [], code);
  await checkOutput(output.output, context.io);
  await checkOutputFolder(output, context.io);
  const kept = listKeptSources(old, program);
  const stored = isWorkspaceJob ? kept.filter(({ role }) => isFrozen(role, job, old)) : kept;
  for (const note of await describeChanges(stored, isWorkspaceJob)) context.note(note);
  const gnuOutput = await openGnuOutput(context, output, true);
  const fields = gnuOutput && prepareResubmission(gnuOutput, old, program, isWorkspaceJob);
  const { named } = plan.machines;
  const spec = {
    ...withCommandFields(plan.spec, fields),
    // With `-S :`, the resubmission has none of the old hosts.
    ...(named && { hosts: {} }),
    items: plan.all ? 'all' : 'failed',
    origin: createOrigin(context, { program: code, output }, kept),
  };
  const sent = program && {
    ...program,
    spec: withCommandFields(program.spec, isCommand(program) ? fields : undefined),
  };
  const machines = (await mode.narrowMachines?.(plan.machines, program)) ?? plan.machines;
  const jobRun = await JobRun.open(context, mode, { ...output, gnuOutput }, machines, named ? {} : job.hosts);
  const submitting = jobRun.submit({ retryOf: job.id, program: sent, input: undefined, spec });
  await jobRun.complete(submitting.then((accepted) => ({ job: accepted })));
}

/** Returns whether the resubmission asks for more than the result of its job. */
function hasChanges({ all, program: { script, command, include }, machines, mode, spec }: ResubmissionPlan): boolean {
  const isSet = (value: unknown): boolean =>
    typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : value !== undefined;
  return (
    all || [machines.named, mode.transfer, mode.inDoubt, script, command, include, ...Object.values(spec)].some(isSet)
  );
}

/** Continues a job that has not ended, and prints its result. As in every resubmission, Ctrl-C cancels the job. */
async function awaitJob(context: Context, client: ClusterClient, job: JobView, plan: JobPlan): Promise<void> {
  context.note(`job ${job.id} has not ended, so it continues`);
  const view = await continueOpenJob(context, client, job).catch((thrown: unknown) => {
    if (hasCode(thrown, 'JOB_ENDED')) return job;
    throw thrown;
  });
  if (plan.output.detach === true) return context.print(view, view.id);
  // A live pipe has its own reader, and a command of `das exec` has no items.
  if ((job.open ?? job.command) !== undefined) return deliverResults(context, job.id, plan.output);
  const { origin } = await readSubmission(client, job);
  const output = { ...plan.output, ...(await inheritOutputs(context, plan.output, origin)) };
  const mode = await inheritMode(context, plan.mode, client, job);
  const jobRun = await JobRun.open(context, mode, output, plan.machines, job.hosts);
  await jobRun.complete(Promise.resolve({ job: { ...view, notes: undefined } }));
}

/** Returns whether a workspace job has a copy of such a file. It reads all other files as they are now. */
const isFrozen = (role: Origin['sources'][number]['role'], job: JobView, old: Submission): boolean =>
  ({ script: old.command === undefined, input: job.inputFiles !== true, include: false })[role];

/** Adds what the new code takes from the old job. @throws UsageError if a flag describes new code, but the resubmission has none. */
async function recallProgram(
  cwd: string,
  given: ProgramPlan,
  old: Submission,
  isWorkspaceJob: boolean,
): Promise<ProgramPlan> {
  const plan = isWorkspaceJob
    ? given
    : { ...given, ...(await recallIncludes(cwd, given, old)), ...recallCommand(cwd, given, old) };
  const include = isWorkspaceJob ? undefined : plan.include;
  const field = findGiven({ '--include': include, '--entry': plan.entry, '--set language': plan.language });
  if (field === undefined || (plan.script ?? plan.command) !== undefined) return plan;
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
  cwd: string,
  { script, command, include }: ProgramPlan,
  old: Submission,
): Pick<ProgramPlan, 'command' | 'include'> {
  if (include === undefined || (script ?? command) !== undefined) return {};
  const text = old.command?.run === 'words' ? true : old.command?.run === 'shell' ? old.code?.text : undefined;
  const paths = listIncludes(old).flatMap(({ folder, path }) => (folder === cwd ? [path] : []));
  if (text === undefined || (old.code?.bundle !== undefined && paths.length === 0)) return {};
  return { command: text, include: [...new Set([...paths, ...include])] };
}

/**
 * A corrected script gets the `--include` of the old script. For a corrected command, the cluster keeps the included files, unless the
 * imports of a program replace them.
 */
async function recallIncludes(
  cwd: string,
  { script, include }: ProgramPlan,
  old: Submission,
): Promise<Pick<ProgramPlan, 'include'>> {
  if (script === undefined || include !== undefined) return {};
  const paths = listIncludes(old).map(({ path }) => path);
  const full = resolve(cwd, script);
  if (paths.length === 0 || isArchive(script) || (await isFolder(full))) return {};
  const hasImports = async (): Promise<boolean> =>
    hasTrait(detectLanguage(script), 'hasTraceableImports') &&
    existsSync(full) &&
    needsFiles(await followImports(full));
  return old.command === undefined || (await hasImports()) ? { include: paths } : {};
}

async function resolveNewCode(
  context: Context,
  mode: JobMode,
  plan: ProgramPlan,
  old: Submission,
): Promise<Program | undefined> {
  if (plan.script === undefined && plan.command === undefined) return undefined;
  const command = mode.recallCommand(old.command);
  const oldWords = plan.command === true && command?.run === 'words' ? command.words : [];
  const found = await mode.resolveProgram(plan.script === undefined ? oldWords : [plan.script], plan);
  const program = command?.run === 'file' ? (found.fallback ?? found) : found;
  if (old.code?.bundle !== undefined && program.code.bundle === undefined && !keepsFiles(old, program))
    context.note('the old job has several files, but the new code has only one; --include adds files');
  for (const { path } of listIncludes(old))
    if (plan.include?.includes(path) === false)
      context.note(`the old job has --include ${path}, but the retry does not`);
  return program;
}

const keepsFiles = (old: Submission, program: Program): boolean =>
  old.command !== undefined && isCommand(program) && program.code.bundle === undefined;

/** Returns the local files of the old job that the resubmission does not read again. */
function listKeptSources(old: Submission, program: Program | undefined): Origin['sources'] {
  const isKept = {
    input: true,
    script: program === undefined,
    include: program === undefined || keepsFiles(old, program),
  };
  return isOwn(old.origin) ? old.origin.sources.filter(({ role }) => isKept[role]) : [];
}
