/* The lists of items after `:::`. */
import { changesAsNumber } from '@das/input';
import { formatNumber } from '../format.js';
import { UsageError } from '../parse.js';

export type Lists = readonly (readonly string[])[];

/** Maximum number of combinations, as for `--grid`. */
const itemsMax = 10_000_000;

/** Returns whether GNU parallel would begin a list at this word. */
export const isSeparator = (word: string): boolean => /^::::?\+?$/.test(word);

/** Separates a command or a script from its lists. `lists` is undefined without `:::`. @throws UsageError. */
export function splitLists(typed: readonly string[]): { words: string[]; lists: Lists | undefined } {
  const groups: string[][] = [[]];
  for (const word of typed) {
    checkWord(word, groups.length > 1);
    if (word === ':::') groups.push([]);
    else groups.at(-1)?.push(word);
  }
  const [words = [], ...lists] = groups;
  const count = lists.reduce((product, { length }) => product * length, 1);
  if (count > itemsMax)
    throw new UsageError(`the lists have ${formatNumber(count)} combinations`, {
      field: ':::',
      expected: `at most ${formatNumber(itemsMax)}`,
    });
  return { words, lists: lists.length === 0 ? undefined : lists };
}

function checkWord(word: string, isItem: boolean): void {
  if (isSeparator(word) && word !== ':::')
    throw new UsageError(`das run has no ${word}`, {
      hint: word.endsWith('+')
        ? 'write the pairs as rows below the line a,b, and use them: das run --input pairs.csv echo {a} {b}'
        : 'put --input FILE before the command; for several lists without spaces, write ::: $(cat FILE)',
    });
  // Node.js has replaced the bytes already, so the item would name another file.
  if (isItem && word.includes('\uFFFD'))
    throw new UsageError(`the item ${JSON.stringify(word)} is not UTF-8`, {
      field: ':::',
      hint: 'for files with such names, write: das run --files FILE… -- COMMAND',
    });
}

const isNumber = (text: string): boolean => /^-?(0|[1-9]\d*)(\.\d+)?$/.test(text) && !changesAsNumber(text);

/**
 * Yields the JSON text of each item. The last list changes fastest. A command gets texts, and finds a combination in the fields `1`, `2`, ….
 * A script gets a combination as an array, and numbers if a whole list consists of numbers.
 */
export function* formatListItems(lists: Lists, isCommand: boolean): Generator<string, void> {
  const values = lists.map((list) =>
    !isCommand && list.every(isNumber) ? list : list.map((text) => JSON.stringify(text)),
  );
  for (const row of combine(values)) {
    if (lists.length === 1) yield row.join();
    else yield isCommand ? `{${row.map((value, at) => `"${at + 1}":${value}`).join()}}` : `[${row.join()}]`;
  }
}

function* combine([list, ...rest]: Lists, before: readonly string[] = []): Generator<readonly string[], void> {
  if (list === undefined) yield before;
  else for (const value of list) yield* combine(rest, [...before, value]);
}
