/* Opens the input that the flags of `das run` name. */
import type { Readable } from 'node:stream';
import type { JobOptions } from '@das/contracts';
import type { Context, GlobalOptions } from '../../context.js';
import { type PlacementOptions, parseJobOptions } from '../../core/options.js';
import { UsageError } from '../../core/parse.js';
import { formatSkipped } from '../../input/find-files.js';
import { type FormatFlags, type Upload, openFiles, openInput, openPipe, parseFormat } from '../../input/input.js';
import { liveInput } from '../../input/live-items.js';
import type { LineOptions } from '../../input/run-line/run-line.js';

export interface InputOptions extends GlobalOptions, FormatFlags, PlacementOptions, LineOptions {
  readonly input?: readonly string[];
  readonly files?: readonly string[];
  readonly range?: string;
  readonly grid?: readonly string[];
  readonly follow?: boolean;
  readonly sample?: string;
  readonly dryRun?: boolean;
  readonly itemFormat?: string;
}

/** Time after which the user learns why nothing happens (ms). */
const silentPipeMs = 1_000;
/** Time after which a pipe that has sent items is possibly a queue, such as `tail -f` (ms). */
const stalledPipeMs = 3_000;

/** Checks that the options of the format have an input to which they apply. @throws UsageError. */
export function checkFormatFlags(
  { input, files, range, grid, lists, format, colsep, header, itemOptions }: InputOptions,
  isPiped: boolean,
): void {
  // As in GNU parallel, the lists of a command can have columns.
  const hasColumns = lists !== undefined || itemOptions !== undefined;
  const flags = {
    '--format': format,
    '--colsep': hasColumns ? undefined : colsep,
    '--header': itemOptions?.headerLines === undefined ? header : undefined,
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
export function openLiveInput(context: Context<InputOptions>): Upload | undefined {
  const { options, io } = context;
  if (io.streamed !== true || options.follow !== true || options.dryRun === true) return undefined;
  const format = parseFormat(options);
  const { halt, resume } = parseJobOptions(options) as JobOptions;
  const obstacles = {
    '--halt': halt,
    '--resume': resume,
    '--sample': options.sample,
    '--header :': options.itemOptions?.headerLines,
    '--skip-first-line': options.itemOptions?.skipsFirstLine,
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
export async function openStandardInput(context: Context<InputOptions>): Promise<Upload | undefined> {
  const { options, io } = context;
  if (!io.piped) return undefined;
  const live = openLiveInput(context);
  if (live !== undefined) return live;
  return awaitPipe(context, openPipe(io.stdin as Readable, parseFormat(options)));
}

/** Waits for the first bytes of a pipe. If they are late, a note says why nothing happens. */
export function awaitPipe<Opened>({ clock, note }: Context<InputOptions>, opening: Promise<Opened>): Promise<Opened> {
  return opening.finally(clock.callAfter(silentPipeMs, () => note('reading items from standard input')));
}

/** Yields the bytes of a pipe. If they stall, a note says why no item starts. GNU parallel would start them. */
export async function* watchPipe(
  { clock, note, options }: Context<InputOptions>,
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  let isNoted = options.follow === true || options.dryRun === true;
  const startTimer = () =>
    clock.callAfter(stalledPipeMs, () => {
      if (!isNoted) note('no item starts before standard input ends; with --follow, each line starts when it arrives');
      isNoted = true;
    });
  let cancel = startTimer();
  try {
    for await (const chunk of bytes) {
      cancel();
      yield chunk;
      cancel = startTimer();
    }
  } finally {
    cancel();
  }
}
