import type { Readable } from 'node:stream';
import { type ClusterClient, ProblemError } from '@das/client';
import { type JobOptions, type JobView, jobDefaults } from '@das/contracts';
import type { GlobalOptions } from '../client/endpoint.js';
import type { Context } from '../context.js';
import { parseJobOptions } from '../core/options.js';
import type { PlacementOptions } from '../core/placement.js';
import { UsageError } from '../core/parse.js';
import type { LineOptions } from '../input/command/run-line.js';
import { formatSkipped } from '../input/find-files.js';
import {
  type FormatFlags,
  type Upload,
  openFiles,
  openInput,
  openLists,
  openPipe,
  parseFormat,
} from '../input/input.js';
import { liveInput } from '../input/pipe/live-items.js';
import { type Program, isCommand } from '../input/program.js';
import type { JobMode } from '../modes/mode.js';
import type { RunInterrupt } from './run-interrupt.js';

export interface InputOptions extends GlobalOptions, FormatFlags, PlacementOptions, LineOptions {
  readonly input?: readonly string[];
  readonly files?: readonly string[];
  readonly range?: string;
  readonly grid?: readonly string[];
  readonly follow?: boolean;
  readonly sample?: string;
  readonly dryRun?: boolean;
}

/** Time after which the user learns why nothing happens (ms). */
const silentPipeMs = 1_000;

interface Run {
  readonly context: Context<InputOptions>;
  readonly mode: JobMode;
  readonly client: ClusterClient;
  readonly interrupt: RunInterrupt;
  /** The fields of the submission that the options specify. */
  readonly spec: object;
}

/** Checks that the options of the format have an input to which they apply. @throws UsageError. */
export function checkFormatFlags(
  { input, files, range, grid, lists, format, colsep, header }: InputOptions,
  isPiped: boolean,
): void {
  const flags = {
    '--format': format,
    '--colsep': colsep,
    '--header': header,
  };
  const flag = Object.entries(flags).find(([, value]) => value !== undefined)?.[0];
  if (flag === undefined || input !== undefined || (isPiped && (files ?? range ?? grid ?? lists) === undefined)) return;
  throw new UsageError(`${flag} requires --input`, { field: flag, expected: '--input FILE…, or - for standard input' });
}

/** Opens the files of `--input` or `--files`. Returns undefined without these flags. @throws UsageError. */
export async function openNamedInput(context: Context<InputOptions>): Promise<Upload | undefined> {
  const { options, io } = context;
  const { input, files } = options;
  const given = files ?? input;
  const live = input?.join() === '-' ? openLiveInput(context) : undefined;
  if (live !== undefined) return live;
  if (given === undefined) return undefined;
  const format = parseFormat(options);
  const upload = await (files === undefined ? openInput(given, format, io) : openFiles(given, io));
  if (upload.skipped.length > 0) context.note(formatSkipped(upload.skipped));
  return upload;
}

/** With `--follow`, a pipe feeds an open job. Returns undefined if the input must be complete before the job starts. */
function openLiveInput(context: Context<InputOptions>): Upload | undefined {
  const { options, io } = context;
  if (io.streamed !== true || options.follow !== true || options.dryRun === true) return undefined;
  const format = parseFormat(options);
  const { halt, resume } = parseJobOptions(options) as JobOptions;
  const obstacles = {
    '--halt': halt,
    '--resume': resume,
    '--sample': options.sample,
    '--format auto': options.format === 'auto' || undefined,
  };
  const [obstacle] = Object.entries(obstacles).find(([, value]) => value !== undefined) ?? [];
  if (obstacle !== undefined) return void context.note(`with ${obstacle}, the job starts when its input is complete`);
  if (
    format !== undefined &&
    !['auto', 'csv'].includes(format.format) &&
    (format.delimiter ?? format.header) !== undefined
  )
    throw new UsageError(`--colsep and --header apply only to tables, but the format is ${format.format}`, {
      field: '--format',
      hint: 'use --format csv',
    });
  context.note(
    format === undefined
      ? 'each line of standard input is an item of text (--format ndjson reads JSON values)'
      : 'reading items from standard input',
  );
  return { input: { open: liveInput }, parts: [], skipped: [] };
}

/** Opens piped input. Returns undefined if nothing is piped in. */
async function openStandardInput(context: Context<InputOptions>): Promise<Upload | undefined> {
  const { options, io } = context;
  if (!io.piped) return undefined;
  const live = openLiveInput(context);
  if (live !== undefined) return live;
  const format = parseFormat(options);
  const cancel = context.clock.callAfter(silentPipeMs, () => context.note('reading items from standard input'));
  return openPipe(io.stdin as Readable, format).finally(cancel);
}

/**
 * Submits a job. Only the cluster can check which functions a script defines, so a second submission may be necessary. If the script needs
 * items, the second submission adds the piped input. If the script begins with `#!` and defines no functions, the second submission runs it
 * as a program.
 * @throws ProblemError, NoClusterError, UsageError.
 */
export async function submitRun(run: Run, program: Program, named: Upload | undefined): Promise<JobView> {
  const { context, interrupt } = run;
  const { range, grid, lists, itemUse } = context.options;
  const readsPipe = isCommand(program) && (named ?? range ?? grid ?? lists) === undefined;
  let upload = lists === undefined ? named : openLists(lists, isCommand(program));
  if (readsPipe) upload = await interrupt.waitFor(openStandardInput(context));
  if (readsPipe && upload === undefined && itemUse !== undefined && context.io.piped) {
    context.note('standard input has no items, so nothing runs; to run the command once, add < /dev/null');
    upload = openLists([[]], true);
  }
  try {
    return await submit(run, program, upload);
  } catch (thrown) {
    const code = thrown instanceof ProblemError ? thrown.problem.code : undefined;
    interrupt.onRejected();
    if (code === 'INPUT_MISSING' && upload === undefined && !readsPipe) {
      const piped = await interrupt.waitFor(openStandardInput(context));
      if (piped !== undefined) return submitRun(run, program, piped);
    }
    if (code !== 'SCRIPT_NO_FUNCTION' || program.fallback === undefined || upload?.close !== undefined) throw thrown;
    if (program.isExecutable !== true)
      context.note(`${program.code.filename} defines no map or main, so it runs as a program`);
    return submitRun(run, program.fallback, upload);
  }
}

function submit({ mode, client, interrupt, spec }: Run, program: Program, upload?: Upload): Promise<JobView> {
  const isOpen = upload !== undefined && 'open' in upload.input;
  // An open job tolerates all failures by default. On the command line, they count as in every other job.
  const { tolerate = jobDefaults.tolerate } = spec as JobOptions;
  const input = upload && { input: upload.input, ...(isOpen && { tolerate }) };
  const parts = { list: upload?.list, input: isOpen ? undefined : upload?.parts, close: upload?.close };
  const all = { ...spec, ...input, ...(program.isExecutable === true && { requiresMap: true }) };
  return interrupt.waitFor(mode.submit(client, { spec: all, program, ...parts }, interrupt));
}
