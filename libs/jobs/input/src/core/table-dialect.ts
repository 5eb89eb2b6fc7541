import type { Refusal } from './choose-format.js';
import { findDeclaredDelimiter, findDelimiters, quotedRow } from './csv-head.js';
import { type FileHead, type InputFormat, listLines } from './detect-format.js';

/** The options that describe the format of an input. */
export interface FormatOptions {
  readonly format: InputFormat | 'auto';
  /** The character between the fields of a table. `tab` and `\t` stand for a tab, which is hard to type. */
  readonly delimiter?: string | undefined;
  /** Whether the first row of a table contains the names of the columns. By default it does, unless it looks like data. */
  readonly header?: boolean | undefined;
}

/** How a table is written. */
export interface Dialect {
  readonly delimiter: string;
  /** False if quotes are ordinary characters. */
  readonly hasQuotes: boolean;
  /** True if the first line declares the delimiter, and so is not a row. */
  readonly hasDeclaration: boolean;
}

/** Returns how a table is written. Refuses a table that two delimiters fit equally well. */
export function detectDialect(file: FileHead, options: FormatOptions): Dialect | Refusal {
  const declared = findDeclaredDelimiter(file.head.split(/[\r\n]/, 1)[0]);
  const quoted = quotedRow.exec(file.head.trimStart());
  const known =
    options.delimiter?.replace(/^(tab|\\t)$/, '\t') ??
    declared ??
    (/\.tsv(\.gz)?$/i.test(file.name) ? '\t' : undefined) ??
    (quoted === null ? undefined : (quoted[1] ?? ','));
  const complete = listLines(file);
  const lines = complete.length > 0 ? complete : [file.head];
  const [delimiter = ',', other] = known === undefined ? findDelimiters(lines) : [known];
  if (other !== undefined)
    return {
      refused: `the rows of ${file.name} can be divided at "${delimiter}" or at "${other}"`,
      hint: `use --colsep '${delimiter}' or --colsep '${other}'`,
    };
  // Tab-separated values have no quoting (IANA, text/tab-separated-values). Some programs add it nevertheless. R and `das` then also quote the names.
  const isQuotingAsked = options.format === 'csv' && options.delimiter !== undefined;
  const hasQuotedNames = options.header !== false && quoted !== null;
  const hasQuotes = delimiter !== '\t' || isQuotingAsked || hasQuotedNames;
  return { delimiter, hasQuotes, hasDeclaration: declared !== undefined };
}
