/* The lists of items after `:::` and `::::`. */
import { changesAsNumber } from '@das/input';
import { formatNumber } from '@das/kernel';
import type { ItemOptions } from '@das/gnu-options';
import { UsageError } from '../parse.js';

/** A list in the command line: its words, or the file with its lines. `-` is standard input. */
export type TypedList = { readonly isLinked: boolean } & (
  | { readonly words: readonly string[] }
  | { readonly file: string }
);

export interface List {
  readonly lines: readonly string[];
  /** True if the list is paired with the one before it, as after `:::+`. */
  readonly isLinked: boolean;
}

/** Maximum number of combinations, as for `--grid`. */
export const itemsMax = 10_000_000;

/** Returns whether GNU parallel would begin a list at this word. */
export const isSeparator = (word: string): boolean => /^::::?\+?$/.test(word);

/** Separates a command or a script from its lists. The files of `-a` come first. `lists` is undefined if there are none. */
export function splitLists(
  typed: readonly string[],
  { argFiles = [], listSeparator = ':::', fileSeparator = '::::' }: ItemOptions = {},
): { words: readonly string[]; lists: readonly TypedList[] | undefined } {
  const separators = [listSeparator, fileSeparator].flatMap((word) => [word, `${word}+`]);
  const starts = typed.flatMap((word, at) => (separators.includes(word) ? at : []));
  const given = starts.flatMap((start, at): TypedList[] => {
    const [separator = '', ...words] = typed.slice(start, starts[at + 1]);
    const kind = separators.indexOf(separator);
    const isLinked = kind % 2 === 1;
    return kind < 2 ? [{ words, isLinked }] : words.map((file) => ({ file, isLinked }));
  });
  const lists = [...argFiles.map((file) => ({ file, isLinked: false })), ...given];
  return { words: typed.slice(0, starts[0]), lists: lists.length + starts.length === 0 ? undefined : lists };
}

/**
 * Returns one row for each combination of the lists. The last list changes fastest. As in GNU parallel, an empty list among others has one
 * empty line. With `links`, all lists are paired, and the shorter ones begin again.
 * @throws UsageError if there are too many combinations.
 */
export function combineLists(lists: readonly List[], links = false): Iterable<readonly string[]> {
  if (lists.every(({ lines }) => lines.length === 0)) return [];
  const axes: Array<Array<List['lines']>> = [];
  for (const { lines, isLinked } of lists) {
    if (axes.length === 0 || !(links || isLinked)) axes.push([]);
    axes.at(-1)?.push(lines.length === 0 ? [''] : lines);
  }
  const sized = axes.map((axis) => ({ axis, size: Math[links ? 'max' : 'min'](...axis.map(({ length }) => length)) }));
  const count = sized.reduce((product, { size }) => product * size, 1);
  if (count <= itemsMax) return combine(sized);
  throw new UsageError(`the lists have ${formatNumber(count)} combinations`, {
    field: ':::',
    expected: `at most ${formatNumber(itemsMax)}`,
  });
}

function* combine(
  [first, ...rest]: ReadonlyArray<{ readonly axis: ReadonlyArray<List['lines']>; readonly size: number }>,
  before: readonly string[] = [],
): Generator<readonly string[], void> {
  if (first === undefined) yield before;
  else
    for (let at = 0; at < first.size; at += 1)
      yield* combine(rest, [...before, ...first.axis.map((lines) => lines[at % lines.length] ?? '')]);
}

const isNumber = (text: string): boolean => /^-?(0|[1-9]\d*)(\.\d+)?$/.test(text) && !changesAsNumber(text);

/** Yields the JSON text of each item of a script. A combination is an array, and a list that consists of numbers gives numbers. */
export function* formatScriptItems(lists: readonly List[], links?: boolean): Generator<string, void> {
  const areNumbers = lists.map(({ lines }) => lines.length > 0 && lines.every(isNumber));
  for (const row of combineLists(lists, links)) {
    const values = row.map((text, at) => (areNumbers[at] === true ? text : JSON.stringify(text))).join();
    yield lists.length === 1 ? values : `[${values}]`;
  }
}
