import { resolve } from 'node:path';
import { type Context, withOneClient } from '../context.js';
import { parseJobOptions } from '../core/options.js';
import { UsageError, parseInteger, parseParams, parseParamsFile, parseRange } from '../core/parse.js';
import { readLists } from '../input/run-line/open-lists.js';
import { readRunLine } from '../input/run-line/run-line.js';
import { createOrigin } from '../input/origin.js';
import { parseFormat } from '../input/input.js';
import { resolveFolders } from '../input/node-paths.js';
import { checkSentFiles } from '../input/private-files.js';
import { readFileText } from '../input/text.js';
import { readVariables } from '../input/variables.js';
import { resolveVenv } from '../input/venv.js';
import { checkProgram, chooseMode } from '../modes/choose-mode.js';
import { checkOutput } from '../output/destination/destination.js';
import { checkOutputFolder } from '../output/destination/output-folder.js';
import { namesHosts } from './hosts/host-options.js';
import { checkUnordered } from './results.js';
import { countGroupedLists, openHabits, requireCommand } from './open-habits.js';
import { checkFormatFlags, openNamedInput } from './open-input.js';
import type { NamedInput } from './open-work.js';
import { submitRun } from './submit-run.js';
import { JobRun, type RunOptions } from './run-job.js';

/** `das run`: submits a job, shows its progress and prints the result. Ctrl-C cancels the job. */
export async function run(given: Context<RunOptions>, _: string, typed: readonly string[]): Promise<void> {
  const { context, words } = await readCommandLine(given, typed);
  const { options, io } = context;
  await checkProgram(context, words, options.script);
  const spec = await createNewSpec(context);
  const named = await openNamed(context);
  await checkOutput(options.output, io);
  await checkOutputFolder(options, io);
  const habits = await openHabits(context);
  if (options.dryRun === true)
    return (await import('./dry-run.js')).printDryRun({ ...context, habits }, words, named, spec.sample);
  const mode = await chooseMode(context, options.script);
  const found = await mode.resolveProgram(words, options);
  const program = habits ? requireCommand(found) : found;
  const jobRun = await JobRun.open({ ...context, mode, habits });
  await jobRun.complete(submitRun(jobRun, spec, program, named));
}

/** Returns the script with its arguments, and a context with all options that the command line implies. @throws UsageError. */
async function readCommandLine(given: Context<RunOptions>, typed: readonly string[]) {
  for (const note of given.options.habitNotes ?? []) given.note(note);
  const { words, options: implied } = readRunLine(typed, given.options, given.io, given.note);
  const hosts =
    namesHosts(given.options) && (await (await import('./hosts/read-targets.js')).resolveHostOptions(given));
  const all = { ...given.options, ...implied, ...hosts };
  const options = { ...all, ...checkUnordered(all), ...countGroupedLists(all) };
  return { context: { ...withOneClient(given), options }, words };
}

/** Adds the fields that a retry does not have to {@link createSpec}. */
async function createNewSpec(context: Context<RunOptions>) {
  const { options } = context;
  const sample = options.sample === undefined ? undefined : parseInteger(options.sample, '--sample', 1);
  // With a joblog, that file alone says what has ended.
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
