/* Turns the lines of a command's input into items with values, by the rules of GNU parallel (ADR 24). */
import type { ValueRules } from '@das/contracts/parallel';
import type { ItemOptions } from '@das/gnu-options';
import { type List, combineLists } from '../syntax/lists.js';
import { UsageError } from '../parse.js';
import { type CommandSizeLimits, type Row, groupRows, isGrouped } from './groups.js';
import { type Batches, parseColumnSeparator, selectLines, trimValue } from './lines.js';

export interface ValueOptions extends ItemOptions {
  readonly colsep?: string | undefined;
}

/** The lines of one list, which may still arrive. */
export interface Source extends Pick<List, 'isLinked'> {
  readonly batches: Batches<string>;
}

/** Number of combinations that are converted together. */
const batchRows = 1_024;

const findSeparator = ({ colsep, headerLines }: ValueOptions): RegExp | undefined =>
  colsep === undefined ? (headerLines === undefined ? undefined : /\t/) : parseColumnSeparator(colsep);

/** Returns the number of values of each item, or undefined if it varies. */
export function countValues(lists: number, options: ValueOptions): number | undefined {
  if (options.groupSize === 0) return 0;
  return isGrouped(options) || findSeparator(options) !== undefined ? undefined : Math.max(lists, 1);
}

/** Returns the rule with which `--resume` finds the lines of a group, if the items are groups. */
export function describeGroups(lists: number, options: ValueOptions): Pick<ValueRules, 'perLine'> {
  if (options.groupSize === 0 || !isGrouped(options)) return {};
  return { perLine: findSeparator(options) === undefined ? Math.max(lists, 1) : 'varies' };
}

/** Takes the first lines that are no items. Returns the names of the values, and the lists without these lines. */
export async function readHeaders(
  given: readonly Source[],
  options: ValueOptions,
): Promise<{ readonly names: ValueRules['names']; readonly sources: readonly Source[] }> {
  const names: string[] = [];
  const sources: Source[] = [];
  for (const [at, source] of given.entries()) {
    let { batches } = source;
    if (at === 0 && options.skipsFirstLine === true) ({ batches } = await takeLine(batches));
    if (options.headerLines !== undefined) {
      const taken = await takeLine(batches);
      names.push(...taken.line.replace(/\r$/, '').split(findSeparator(options) ?? ''));
      ({ batches } = taken);
    }
    sources.push({ ...source, batches });
  }
  return { names: options.headerLines === undefined ? undefined : names, sources };
}

async function takeLine(batches: Batches<string>): Promise<{ line: string; batches: Batches<string> }> {
  if (Array.isArray(batches)) {
    const [line = '', ...rest] = (batches as string[][]).flat();
    return { line, batches: [rest] };
  }
  const reader = (async function* () {
    yield* batches;
  })();
  let next = await reader.next();
  while (next.done !== true && next.value.length === 0) next = await reader.next();
  const [line = '', ...more] = next.value ?? [];
  async function* readRest(): AsyncGenerator<readonly string[], void> {
    yield more;
    yield* reader;
  }
  return { line, batches: readRest() };
}

/** Returns the lines of each source that are items. */
export async function collectLists(sources: readonly Source[], options: ItemOptions): Promise<List[]> {
  const lists: List[] = [];
  for (const { batches, isLinked } of sources) {
    const parts = await Array.fromAsync(selectLines(batches, options));
    lists.push({ lines: parts.flat(), isLinked });
  }
  return lists;
}

/** Yields the values of each item. @throws UsageError. */
export function readValues(sources: readonly Source[], options: ValueOptions, room: CommandSizeLimits): Batches<Row> {
  const rows = readRows(sources, options);
  return isGrouped(options) ? groupRows(rows, options, room) : rows;
}

async function* readRows(sources: readonly Source[], options: ValueOptions): AsyncGenerator<readonly Row[], void> {
  const separator = findSeparator(options);
  const { trim = options.colsep === undefined ? 'n' : 'lr' } = options;
  // A group of the pattern that takes no part in a match gives an empty value, as in Perl.
  const split = (line: string): string[] =>
    separator ? line.split(separator).map((value?: string) => value ?? '') : [line];
  const toRow = (lines: Row): Row => lines.flatMap(split).map((value) => checkValue(trimValue(value, trim)));
  const [first, second] = sources;
  if (first !== undefined && second === undefined) {
    for await (const lines of selectLines(first.batches, options)) yield lines.map((line) => toRow([line]));
    return;
  }
  const rows: Row[] = [];
  for (const lines of combineLists(await collectLists(sources, options), options.links))
    if (rows.push(toRow(lines)) === batchRows) yield rows.splice(0);
  yield rows;
}

function checkValue(value: string): string {
  if (!value.includes('\0')) return value;
  throw new UsageError('an item contains a NUL character, which is not possible in an argument', {
    hint: 'if NUL ends each item, add -0; to give the input to the command in blocks, add --pipe',
  });
}

/** Returns the JSON text of an item. A single value is a text, so that every client shows it as it was typed. */
export const formatItem = (values: Row, count: number | undefined): string =>
  JSON.stringify(count === 1 ? values[0] : values);
