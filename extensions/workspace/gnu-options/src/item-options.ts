/* The settings with which GNU options say what the items of a command are. */
import type { ValueRules } from '@das/contracts/parallel';
import { createValueError } from '@das/kernel';

/** How the bytes of standard input are cut into blocks. */
export interface BlockOptions {
  /** `input`: a block is standard input; `file`: a block is a file, and `{}` its path. */
  readonly blocks?: ValueRules['blocks'];
  /** The blocks come from the files of `-a`, and end after the size instead of before it. */
  readonly isPipePart?: boolean;
  /** A negative number is the number of blocks for each slot. */
  readonly blockBytes?: number;
  readonly recordStart?: string;
  readonly recordEnd?: string;
  readonly removesSeparators?: boolean;
}

export interface ItemOptions extends BlockOptions {
  /** The files of `-a`. */
  readonly argFiles?: readonly string[];
  /** The words that replace `:::` and `::::`. */
  readonly listSeparator?: string;
  readonly fileSeparator?: string;
  /** The end of a line of input. */
  readonly delimiter?: string;
  /** The line that ends a list. */
  readonly endLine?: string;
  readonly skipsBlankLines?: boolean;
  readonly skipsFirstLine?: boolean;
  readonly headerLines?: number;
  /** The lists are paired, and the shorter ones begin again. */
  readonly links?: boolean;
  readonly trim?: string;
  /** Maximum number of lines in one item. 0 gives the command none of them. */
  readonly groupSize?: number;
  /** Like `groupSize`, but a line that ends with a space continues in the next one. */
  readonly lineCount?: number;
  /** `fill`: an item has as many lines as fit; `spread`: the last lines are also divided among the slots. */
  readonly grouping?: 'fill' | 'spread';
  /** Set by `-X` and `-N`: the word around a placeholder is repeated for each value. */
  readonly repeats?: boolean;
  readonly spellings?: ValueRules['spellings'];
  readonly quotes?: boolean;
  /** Shell text that runs before the command. */
  readonly prelude?: string;
  /** The prelude changes to the folder of `--workdir`. */
  readonly changesFolder?: boolean;
}

/** Replaces the escapes that GNU parallel knows in a separator: `\t`, `\n`, `\r`, and octal numbers such as `\0`. */
export const unescapeText = (text: string): string =>
  text.replaceAll(/\\([tnr]|[0-3][0-7]{2}|[0-7])/g, (_, code: string) => {
    const byte = parseInt(code, 8);
    // A byte that is not UTF-8 is a lone surrogate.
    return { t: '\t', n: '\n', r: '\r' }[code] ?? String.fromCharCode(byte < 0x80 ? byte : 0xdc_00 + byte);
  });

/** Parses a number such as `10M`. As in GNU parallel, `k` is 1,000, and `K` and `Ki` are 1,024. @throws UsageError. */
export function parseAmount(text: string, flag: string, min: number): number {
  const [, digits, unit = '', binary] = /^(-?\d{1,12}(?:\.\d+)?)(?:([kmgt])(i)?)?$/i.exec(text) ?? [];
  const base = binary === undefined && unit === unit.toLowerCase() ? 1_000 : 1_024;
  const amount = Math.trunc(Number(digits) * base ** ' kmgt'.indexOf(unit.toLowerCase()));
  if (amount >= min) return amount;
  throw createValueError(text, 'valid', flag, 'a number such as 3, 10k or 2M');
}
