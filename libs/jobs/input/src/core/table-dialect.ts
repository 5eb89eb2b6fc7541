import { toUnpackedName } from './compression.js';
import {
  delimiters,
  findDeclaredDelimiter,
  findDelimiters,
  findOtherDelimiter,
  hasOnlyEnclosingQuotes,
  quotedRow,
} from './csv-head.js';
import { type FileHead, type InputFormat, type Refusal, listLines } from './detect-format.js';
import { splitTopRows } from './top-rows.js';
import { type LaterHeader, type TopRow, findLaterHeader } from './table-top.js';

/** The options that describe the format of an input. */
export interface FormatOptions {
  readonly format: InputFormat | 'auto';
  /** The character between the fields of a table. `tab` and `\t` stand for a tab, which is hard to type. */
  readonly delimiter?: string | undefined;
  /** Whether the first row of a table contains the names of the columns. By default it does, unless it looks like data. */
  readonly header?: boolean | undefined;
  /** Number of lines or rows above a table. */
  readonly skipRows?: number | undefined;
  /** The name of the sheet of a workbook. By default, only one sheet may have data. */
  readonly sheet?: string | undefined;
  /** A name that `iconv-lite` knows. The default is UTF-8. A byte order mark overrides it. */
  readonly encoding?: string | undefined;
}

/** Returns the first given option that applies only to tables. */
export const findTableOption = (options: Omit<FormatOptions, 'format'>) =>
  (['delimiter', 'header', 'skipRows', 'sheet'] as const).find((name) => options[name] !== undefined);

/** How a table is written. */
export interface Dialect {
  readonly delimiter: string;
  /** False if quotes are ordinary characters. */
  readonly hasQuotes: boolean;
  /** True if the first line declares the delimiter, and so is not a row. */
  readonly hasDeclaration: boolean;
  /** True if each delimiter in the first row has a space next to it, as in `id, name`. Such spaces then belong to no value. */
  readonly isPadded: boolean;
}

const hasTsvName = ({ name }: FileHead): boolean => /\.tsv$/i.test(toUnpackedName(name));

/** Returns how a table is written. Refuses a table that two delimiters fit equally well. */
export function detectDialect(file: FileHead, options: FormatOptions): Dialect | Refusal {
  const declared = findDeclaredDelimiter(file.head.split(/[\r\n]/, 1)[0]);
  const quoted = quotedRow.exec(file.head.trimStart());
  const known =
    options.delimiter?.replace(/^(tab|\\t)$/, '\t') ??
    declared ??
    (hasTsvName(file) ? '\t' : undefined) ??
    (quoted === null ? undefined : (quoted[1] ?? ','));
  const complete = listLines(file);
  const lines = complete.length > 0 ? complete : [file.head];
  const [delimiter = ',', second] = known === undefined ? findDelimiters(lines) : [known];
  const isGiven = (options.delimiter ?? declared) !== undefined;
  const other = second ?? (isGiven || quoted !== null ? undefined : findOtherDelimiter(lines, delimiter));
  if (other !== undefined)
    return {
      refused: `the rows of ${file.name} can be divided at ${JSON.stringify(delimiter)} or at ${JSON.stringify(other)}`,
      hint: `use ${[other, delimiter].map((one) => `--colsep ${one === '\t' ? 'tab' : `'${one}'`}`).join(' or ')}`,
    };
  // Tab-separated values have no quoting (IANA, text/tab-separated-values). Some programs add it nevertheless. R and `das` then also quote the names.
  const isQuotingAsked = options.format === 'csv' && options.delimiter !== undefined;
  const hasQuotedNames = options.header !== false && quoted !== null;
  const hasQuotes = delimiter !== '\t' || isQuotingAsked || hasQuotedNames;
  if (!hasQuotes && options.delimiter === undefined && hasOnlyEnclosingQuotes(file.head, file.isWhole))
    return {
      refused: `some fields of ${file.name} are in quotes, which can also belong to the values`,
      hint: 'to remove the quotes of a spreadsheet, use --format csv --colsep tab; to keep them, use only --colsep tab',
    };
  const isPadded = hasPadding(lines[declared === undefined ? 0 : 1] ?? '', delimiter);
  return { delimiter, hasQuotes, hasDeclaration: declared !== undefined, isPadded };
}

function hasPadding(line: string, delimiter: string): boolean {
  const names = line.replaceAll(/"[^"]*"/g, '""').split(delimiter);
  while (names.at(-1) === '') names.pop();
  const isApart = (name: string, at: number): boolean => name.startsWith(' ') || names[at]?.endsWith(' ') === true;
  return names.length > 1 && names.slice(1).every(isApart);
}

/** The first rows of a table, and the later row that looks like its header. */
interface TableTop {
  readonly rows: readonly TopRow[];
  readonly later: LaterHeader | undefined;
}

/** Examines the first rows of a table. A title says nothing about the delimiter, so the rows below it can have another one. */
export function inspectTop(file: FileHead, dialect: Dialect, { delimiter, skipRows = 0 }: FormatOptions): TableTop {
  const inspect = (used: Dialect): TableTop => {
    const rows = splitTopRows(file, used, skipRows);
    return { rows, later: findLaterHeader(rows) };
  };
  const own = inspect(dialect);
  const isCertain = delimiter !== undefined || dialect.hasDeclaration || hasTsvName(file);
  if (isCertain || isTable(own.rows)) return own;
  const others = delimiters.map((other) => inspect({ ...dialect, delimiter: other }));
  const isBelowTitle = ({ rows, later }: TableTop): boolean =>
    later !== undefined && isTable(rows.slice(rows.indexOf(later.row)));
  // Decimal commas also divide the rows evenly, but not their header. So the delimiter that fits the most rows is the right one.
  const fitting = [own, ...others].filter((top) => (own.later?.isLikely ? top.later : isBelowTitle(top)));
  const getLine = ({ later }: TableTop): number => later?.row.line ?? 0;
  return fitting.toSorted((a, b) => countFittingRows(b) - countFittingRows(a) || getLine(a) - getLine(b))[0] ?? own;
}

/** Counts the later header, and the rows below it that have as many fields. */
const countFittingRows = ({ rows, later }: TableTop): number =>
  rows.filter(
    ({ line, fields }) =>
      line >= (later?.row.line ?? 0) && fields.length > 1 && fields.length === later?.row.fields.length,
  ).length;

const isTable = (rows: readonly TopRow[]): boolean =>
  rows.every(({ fields }) => fields.length > 1 && fields.length === rows[0]?.fields.length);

/** Returns the names of the columns of a table, also if a title is above them. */
export function listNames(file: FileHead, options: FormatOptions): readonly string[] {
  const found = detectDialect(file, options);
  // A command that names a column of an ambiguous table must get the refusal.
  const guesses = [...delimiters, '|'].map((delimiter) => ({
    delimiter,
    hasQuotes: true,
    hasDeclaration: false,
    isPadded: false,
  }));
  return ('refused' in found ? guesses : [found]).flatMap((dialect) => {
    const { rows, later } = inspectTop(file, dialect, options);
    return [...(rows[0]?.fields ?? []), ...(later?.isLikely ? later.row.fields : [])];
  });
}
