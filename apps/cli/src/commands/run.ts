import { resolve } from 'node:path';
import { type Context, withOneClient } from '../context.js';
import { parseJobOptions } from '../core/options.js';
import { UsageError, parseInteger, parseParams, parseParamsFile, parseRange } from '../core/parse.js';
import { readLists } from '../input/run-line/open-lists.js';
import { readRunLine } from '../input/run-line/run-line.js';
import { createOrigin } from '../input/origin.js';
import { type Upload, parseFormat } from '../input/input.js';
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
import { submitRun } from './submit-run.js';
import { type RunOptions, runJob } from './run-job.js';

/** `das run`: submits a job, shows its progress and prints the result. Ctrl-C cancels the job. */
export async function run(given: Context<RunOptions>, _: string, typed: readonly string[]): Promise<void> {
  for (const note of given.options.habitNotes ?? []) given.note(note);
  const { words, options: implied } = readRunLine(typed, given.options, given.io, given.note);
  const hosts =
    namesHosts(given.options) && (await (await import('./hosts/read-targets.js')).resolveHostOptions(given));
  const all = { ...given.options, ...implied, ...hosts };
  const options = { ...all, ...checkUnordered(all), ...countGroupedLists(all) };
  const { script } = options;
  const context = { ...withOneClient(given), options };
  await checkProgram(context, words, script);
  const sample = options.sample === undefined ? undefined : parseInteger(options.sample, '--sample', 1);
  // With a joblog, that file alone says what has ended.
  const ownResume = options.joblog !== undefined && { resume: undefined };
  const spec = { ...(await createSpec(context)), ...ownResume, sample, origin: createOrigin(context, script) };
  const { lists, itemOptions = {} } = options;
  const named = {
    upload: await openNamedInput(context),
    lists: lists && itemOptions.blocks === undefined ? await readLists(lists, itemOptions, context.io) : undefined,
  };
  await checkOutput(options.output, context.io);
  await checkOutputFolder(options, context.io);
  const habits = await openHabits(context);
  if (options.dryRun === true)
    return (await import('./dry-run.js')).printDryRun({ ...context, habits }, words, named, sample);
  const mode = await chooseMode(context, script);
  const program = await mode.resolveProgram(words, options).then((found) => (habits ? requireCommand(found) : found));
  let opened: Upload | undefined;
  const onInput = (upload: Upload | undefined): void => void (opened = upload);
  return runJob({ ...context, mode, habits, getUpload: () => opened }, (client, interrupt, ofHosts) =>
    submitRun({ context, mode, client, interrupt, spec: { ...spec, ...ofHosts }, onInput, habits }, program, named),
  );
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
