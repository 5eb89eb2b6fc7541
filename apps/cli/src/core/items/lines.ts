/* Cuts input into lines, and lines into values, as GNU parallel does. A byte that is not UTF-8 becomes a lone surrogate. */
import { decodeExactly, encodeExactly } from '@das/bundles';
import { limits } from '@das/contracts';
import { tryOr, createValueError } from '@das/kernel';
import type { ItemOptions } from '@das/gnu-options';
import { UsageError } from '../parse.js';

/** A stream in batches. A batch has what one chunk of the input completes, so a slow source delays nothing. */
export type Batches<Element> = AsyncIterable<readonly Element[]> | Iterable<readonly Element[]>;

/** Yields the lines of a stream without their ends. @throws UsageError if a line is too long for an item. */
export async function* cutLines(
  bytes: AsyncIterable<Uint8Array>,
  { delimiter = '\n' }: ItemOptions,
): AsyncGenerator<readonly string[], void> {
  const separator = encodeExactly(delimiter);
  let rest = Buffer.alloc(0);
  for await (const chunk of bytes) {
    const lines: string[] = [];
    rest = Buffer.concat([rest, chunk]);
    for (let end; (end = rest.indexOf(separator)) >= 0; rest = rest.subarray(end + separator.length))
      lines.push(decodeExactly(rest.subarray(0, end)));
    yield lines;
    if (rest.length > limits.itemBytesMax)
      throw new UsageError(`a line of the input is larger than ${limits.itemBytesMax} bytes`, {
        hint: 'if NUL ends each item, add -0; to give the input to the command in blocks, add --pipe',
      });
  }
  if (rest.length > 0) yield [decodeExactly(rest)];
}

/** Returns the lines of the words after `:::`. A word can have several. */
export const splitWords = (words: readonly string[], { delimiter = '\n' }: ItemOptions): string[] =>
  words.flatMap((word) => word.split(delimiter));

/** Perl knows only these spaces in bytes. */
const space = String.raw`[ \t\n\v\f\r]`;
const blank = new RegExp(`^${space}*$`);
const leading = new RegExp(`^${space}+`);
const trailing = new RegExp(`${space}$`);

/** Applies `-E`, `-r` and the continued lines of `-L`. */
export async function* selectLines(
  batches: Batches<string>,
  { endLine, skipsBlankLines, lineCount }: ItemOptions,
): AsyncGenerator<readonly string[], void> {
  let begun = '';
  for await (const lines of batches) {
    const end = endLine ? lines.indexOf(endLine) : -1;
    yield (end < 0 ? lines : lines.slice(0, end)).flatMap((line) => {
      const whole = begun + line;
      if (skipsBlankLines === true && blank.test(whole)) return [];
      begun = lineCount !== undefined && trailing.test(whole) ? whole : '';
      return begun === '' ? [whole] : [];
    });
    if (end >= 0) break;
  }
  if (begun !== '') yield [begun];
}

/** Removes the spaces on the sides that `--trim` names. */
export function trimValue(value: string, sides: string): string {
  let end = value.length;
  if (sides.includes('r')) while (trailing.test(value.charAt(end - 1))) end -= 1;
  return sides.includes('l') ? value.slice(0, end).replace(leading, '') : value.slice(0, end);
}

const classes: Readonly<Record<string, string>> = {
  '[:space:]': String.raw`\s`,
  '[:blank:]': String.raw` \t`,
  '[:digit:]': String.raw`\d`,
};

/** Parses `--colsep`. @throws UsageError for a pattern that could mean something else in Perl. */
export function parseColumnSeparator(text: string): RegExp {
  const source = text.replaceAll(/\[:\w+:\]/g, (name) => classes[name] ?? name);
  const isPortable = !/\[:\w+:\]|\\(?![bdDfnrsStwW]|x[\da-fA-F]{2})[a-zA-Z]/.test(source.replaceAll('\\\\', ''));
  const pattern = tryOr(() => new RegExp(source), undefined);
  if (isPortable && pattern !== undefined && !pattern.test('')) return pattern;
  const expected = 'a regular expression that matches at least one character';
  throw createValueError(text, 'a separator', '--colsep', expected, String.raw`for a bar, write '\|'`);
}
