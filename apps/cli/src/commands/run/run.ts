import { resolve } from 'node:path';
import { ProblemError } from '@das/api-client';
import { type JobOptions, jobDefaults } from '@das/contracts';
import { type Context, withOneClient } from '../../context.js';
import { parseJobOptions } from '../../core/options.js';
import { UsageError, parseInteger, parseParams, parseParamsFile, parseRange } from '../../core/parse.js';
import { type Upload, parseFormat } from '../../input/input.js';
import { resolveFolders, resolveVenv } from '../../input/node-paths.js';
import { createOrigin } from '../../input/origin.js';
import { checkSentFiles } from '../../input/private-files.js';
import { type Program, isCommand } from '../../input/program.js';
import { readFileText } from '../../input/read-files.js';
import { readLists } from '../../input/run-line/open-lists.js';
import type { Work } from '../../input/run-line/open-values.js';
import { readRunLine } from '../../input/run-line/run-line.js';
import { readVariables } from '../../input/variables.js';
import { checkProgram, chooseMode } from '../../modes/choose-mode.js';
import type { Draft } from '../../modes/mode.js';
import { checkOutput } from '../../output/destination/destination.js';
import { checkOutputFolder } from '../../output/destination/output-folder.js';
import { namesHosts } from '../hosts/host-options.js';
import { checkUnordered } from '../results.js';
import { countGroupedLists, openGnuOutput, requireCommand, withGnuOutput } from './open-gnu-output.js';
import { checkFormatFlags, openNamedInput, openStandardInput } from './open-input.js';
import { type NamedInput, openWork } from './open-work.js';
import { type RunOptions, type Submitted, JobRun } from './run-job.js';

/** `das run`: submits a job, shows its progress and prints the result. Ctrl-C cancels the job. */
export async function run(given: Context<RunOptions>, _: string, typed: readonly string[]): Promise<void> {
  const { context, words } = await readCommandLine(given, typed);
  const { options, io } = context;
  await checkProgram(context, words, options.script);
  const spec = await createNewSpec(context);
  const named = await openNamed(context);
  await checkOutput(options.output, io);
  await checkOutputFolder(options, io);
  const gnuOutput = await openGnuOutput(context);
  if (options.dryRun === true)
    return (await import('./dry-run.js')).printDryRun({ ...context, gnuOutput }, words, named, spec.sample);
  const mode = await chooseMode(context, options.script);
  const found = await mode.resolveProgram(words, options);
  const program = gnuOutput ? requireCommand(found) : found;
  const jobRun = await JobRun.open({ ...context, mode, gnuOutput });
  await jobRun.complete(submitRun(jobRun, spec, program, named));
}

/** Returns the script with its arguments, and a context with all options that the command line implies. @throws UsageError. */
async function readCommandLine(given: Context<RunOptions>, typed: readonly string[]) {
  for (const note of given.options.gnuNotes ?? []) given.note(note);
  const { words, options: implied } = readRunLine(typed, given.options, given.io, given.note);
  const hosts =
    namesHosts(given.options) && (await (await import('../hosts/read-targets.js')).resolveHostOptions(given));
  const all = { ...given.options, ...implied, ...hosts };
  const options = { ...all, ...checkUnordered(all), ...countGroupedLists(all) };
  return { context: { ...withOneClient(given), options }, words };
}

/** Adds the fields that a retry does not have to {@link createSpec}. */
async function createNewSpec(context: Context<RunOptions>) {
  const { options } = context;
  const sample = options.sample === undefined ? undefined : parseInteger(options.sample, '--sample', 1);
  // The mode learns from the joblog whether it is resumed.
  const ownResume = options.joblog !== undefined && { resume: undefined };
  return { ...(await createSpec(context)), ...ownResume, sample, origin: createOrigin(context, options.script) };
}

async function openNamed(context: Context<RunOptions>): Promise<NamedInput> {
  const { lists, itemOptions = {} } = context.options;
  return {
    upload: await openNamedInput(context),
    lists: lists && itemOptions.blocks === undefined ? await readLists(lists, itemOptions, context.io) : undefined,
  };
}

/** Returns the fields of the submission that the options specify. @throws UsageError. */
export async function createSpec({ options, io }: Context<RunOptions>): Promise<Record<string, unknown>> {
  const { input, files, range, grid, lists, venv } = options;
  const flags = { '--input': input, '--files': files, '--range': range, '--grid': grid, ':::': lists };
  const sources = Object.entries(flags).filter(([, value]) => value);
  if (sources.length > 1) {
    const names = sources.map(([name]) => name);
    throw new UsageError(`${names.join(' and ')} cannot be combined`, { field: names.at(-1), expected: 'one of them' });
  }
  if (options.detach === true && options.follow === true)
    throw new UsageError('--follow cannot be used with --detach', {
      field: '--follow',
      hint: 'use `das results ID --follow`',
    });
  checkFormatFlags(options, io.piped);
  return {
    ...parseJobOptions(options),
    ...resolveFolders(options, io),
    // Piped input is opened only for a job that needs items. For other jobs, the cluster refuses the format.
    input: range === undefined ? (grid ? { grid } : parseFormat(options)) : { range: parseRange(range) },
    params: await readParams(options.param ?? [], io),
    env: await readVariables(options, io),
    venv: venv === undefined ? undefined : await resolveVenv(venv, io.cwd),
  };
}

/** Reads the values of `--param`, which are `NAME=VALUE` or `@FILE`. Later values win. */
async function readParams(given: readonly string[], { cwd, env }: Context['io']): Promise<Record<string, unknown>> {
  const readFile = async (file: string) => {
    await checkSentFiles([resolve(cwd, file)], env, '--param');
    return parseParamsFile(await readFileText(resolve(cwd, file), file, '--param'), file);
  };
  let params = {};
  for (const one of given)
    params = { ...params, ...(one.startsWith('@') ? await readFile(one.slice(1)) : parseParams([one])) };
  return params;
}

/**
 * Submits a job with the fields of `spec`. Only the cluster can check which functions a script defines, so a second submission may be necessary. If the script needs
 * items, the second submission adds the piped input. If the script begins with `#!` and defines no functions, the second submission runs it
 * as a program.
 * @throws ProblemError, NoClusterError, UsageError.
 */
async function submitRun(run: JobRun, spec: object, given: Program, named: NamedInput): Promise<Submitted> {
  const { context, interrupt } = run;
  const { program, upload } = await openCompleteWork(run, given, named);
  try {
    const sent = context.gnuOutput
      ? withGnuOutput({ ...program, shown: context.options.script }, context.gnuOutput, context.mode.isInPlace)
      : program;
    return { job: await run.submit(createDraft(spec, sent, upload)), upload };
  } catch (thrown) {
    const code = thrown instanceof ProblemError ? thrown.problem.code : undefined;
    interrupt.onRejected();
    if (code === 'INPUT_MISSING' && upload === undefined && !isCommand(program)) {
      const piped = await interrupt.waitFor(openStandardInput(context));
      if (piped !== undefined) return submitRun(run, spec, program, { upload: piped });
    }
    if (code !== 'SCRIPT_NO_FUNCTION' || program.fallback === undefined || upload?.close !== undefined) throw thrown;
    if (program.isExecutable !== true)
      context.note(`${program.code.filename} defines no map or main, so it runs as a program`);
    return submitRun(run, spec, program.fallback, named);
  }
}

async function openCompleteWork({ context, interrupt }: JobRun, given: Program, named: NamedInput): Promise<Work> {
  const { mode } = context;
  const work = await interrupt.waitFor(openWork(context, given, named));
  try {
    return mode.completeWork ? await interrupt.waitFor(mode.completeWork(work)) : work;
  } catch (thrown) {
    work.upload?.close?.();
    throw thrown;
  }
}

function createDraft(spec: object, program: Program, upload?: Upload): Draft {
  const isOpen = upload !== undefined && 'open' in upload.input;
  // An open job tolerates all failures by default. On the command line, they count as in every other job.
  const { tolerate = jobDefaults.tolerate } = spec as JobOptions;
  const input = upload && { input: upload.input, ...(isOpen && { tolerate }) };
  const parts = { list: upload?.list, input: isOpen ? undefined : upload?.parts, close: upload?.close };
  const all = { ...spec, ...input, ...(program.isExecutable === true && { requiresMap: true }) };
  return { spec: all, program, ...parts };
}
