import type { JobOptions } from '@das/contracts';
import { type FormatOptions, type InputFormat, inputFormats } from '@das/input';
import type { ItemOptions } from '@das/gnu-options';
import { parseInteger } from '@das/kernel';
import { UsageError, findGiven, parseRange } from '../core/parse.js';
import type { TypedList } from '../core/syntax/lists.js';
import type { ItemUse } from '../core/syntax/placeholders.js';
import type { Complete } from './complete.js';

/** The fields that the flags and the plan share. */
interface ItemSources {
  readonly input?: readonly string[] | undefined;
  readonly files?: readonly string[] | undefined;
  readonly grid?: readonly string[] | undefined;
  /** The lists after `:::` and `::::`. */
  readonly lists?: readonly TypedList[] | undefined;
  readonly itemOptions?: ItemOptions | undefined;
  /** Set if the rules of GNU parallel apply. `--command` without `:::` is submitted as it is. */
  readonly itemUse?: ItemUse | undefined;
  /** The words of the command, if `-q` protects them from the shell. */
  readonly quotedWords?: readonly string[] | undefined;
  /** The text of `-j`, by which lines are divided into groups. */
  readonly jobs?: string | undefined;
  /** Each line of a pipe starts when it arrives. */
  readonly follow?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
}

/** The flags and the arguments that say what the items are. */
export interface ItemFlags extends ItemSources {
  readonly range?: string | undefined;
  readonly format?: string;
  readonly colsep?: string;
  readonly header?: boolean;
  readonly skipRows?: string;
  readonly sheet?: string;
  readonly encoding?: string;
  readonly sample?: string;
  readonly itemFormat?: string;
}

/** Where the items come from, and how a command gets them. */
export interface ItemPlan extends ItemSources {
  readonly range: [from: number, to: number] | undefined;
  /** Undefined if no flag describes the format. */
  readonly format: FormatOptions | undefined;
  /** Whether the person has asked for the formats of `--input`, which the cluster reads. */
  readonly readsOwnFormat: boolean;
  readonly sample: number | undefined;
  /** The flag because of which the input must be complete before the job starts, also with `--follow`. */
  readonly liveObstacle: string | undefined;
}

/** @throws UsageError. */
export function planItems(flags: ItemFlags, { halt, resume }: JobOptions, isPiped: boolean): Complete<ItemPlan> {
  const { input, files, grid, lists, itemOptions, itemUse, quotedWords, jobs, follow, dryRun } = flags;
  checkOneSource(flags);
  checkFormatFlags(flags, isPiped);
  const liveObstacle = findGiven({
    '--halt': halt,
    '--resume': resume,
    '--sample': flags.sample,
    '--header :': itemOptions?.headerLines,
    '--skip-first-line': itemOptions?.skipsFirstLine,
    '--format auto': flags.format === 'auto' || undefined,
  });
  const parsed = {
    range: flags.range === undefined ? undefined : parseRange(flags.range),
    format: parseFormat(flags),
    readsOwnFormat: readsOwnFormat(flags),
    sample: flags.sample === undefined ? undefined : parseInteger(flags.sample, '--sample', 1),
  };
  return {
    input,
    files,
    grid,
    lists,
    itemOptions,
    itemUse,
    quotedWords,
    jobs,
    follow,
    dryRun,
    liveObstacle,
    ...parsed,
  };
}

/** Returns the field `input` of the submission. An upload replaces it. */
export function describeInput({ range, grid, format }: ItemPlan): object | undefined {
  if (range) return { range };
  if (grid) return { grid };
  // Piped input is opened only for a job that needs items. For other jobs, the cluster refuses the format.
  return format;
}

function checkOneSource({ input, files, range, grid, lists }: ItemFlags): void {
  const flags = { '--input': input, '--files': files, '--range': range, '--grid': grid, ':::': lists };
  const names = Object.entries(flags).flatMap(([name, value]) => (value ? [name] : []));
  if (names.length > 1)
    throw new UsageError(`${names.join(' and ')} cannot be combined`, { field: names.at(-1), expected: 'one of them' });
}

/** Checks that the options of the format have an input to which they apply. */
function checkFormatFlags(
  { input, files, range, grid, lists, format, colsep, header, skipRows, sheet, encoding, itemOptions }: ItemFlags,
  isPiped: boolean,
): void {
  // As in GNU parallel, the lists of a command can have columns.
  const hasColumns = lists !== undefined || itemOptions !== undefined;
  const flag = findGiven({
    '--format': format,
    '--set skip-rows': skipRows,
    '--set sheet': sheet,
    '--encoding': encoding,
    '--colsep': hasColumns ? undefined : colsep,
    '--header': itemOptions?.headerLines === undefined ? header : undefined,
  });
  if (flag === undefined || input !== undefined || (isPiped && (files ?? range ?? grid ?? lists) === undefined)) return;
  throw new UsageError(`${flag} requires --input`, { field: flag, expected: '--input FILE…, or - for standard input' });
}

function readsOwnFormat(flags: ItemFlags): boolean {
  const { format, header, skipRows, sheet, encoding, itemOptions, itemUse, itemFormat, lists } = flags;
  const isOurs =
    (format ?? skipRows ?? sheet ?? encoding) !== undefined ||
    (header !== undefined && itemOptions?.headerLines === undefined);
  return lists === undefined && (isOurs || itemFormat === 'json' || (itemUse?.stdinFlag !== undefined && !itemOptions));
}

function parseFormat({
  format,
  colsep: delimiter,
  header,
  skipRows,
  sheet,
  encoding,
}: ItemFlags): FormatOptions | undefined {
  if ((format ?? delimiter ?? header ?? skipRows ?? sheet ?? encoding) === undefined) return undefined;
  const skipped = skipRows === undefined ? undefined : parseInteger(skipRows, '--set skip-rows', 0);
  return { format: parseFormatName(format), delimiter, header, skipRows: skipped, sheet, encoding };
}

function parseFormatName(text = 'auto'): InputFormat | 'auto' {
  const formats = ['auto', ...inputFormats] as const;
  const format = formats.find((known) => known === text);
  if (format !== undefined) return format;
  const hint = text === 'files' ? { hint: 'to get one item for each file, use --files instead of --input' } : {};
  throw new UsageError(`${JSON.stringify(text)} is not an input format`, {
    field: '--format',
    expected: formats.join(', '),
    ...hint,
  });
}
