import type { InputSummary } from './core/input-summary.js';
import type { FormatOptions } from './core/table-dialect.js';
import { type LaterHeader, type TopRow } from './core/table-top.js';
import { InputError } from './input-error.js';

/** Maximum length of a row in a message (characters). */
const shownCharsMax = 60;

const showRow = ({ fields }: TopRow): string =>
  JSON.stringify(fields.filter(Boolean).join(', ').slice(0, shownCharsMax));

/** A single column of numbers such as `1,50` looks like a title above two columns. */
const hasDecimalComma = (first: TopRow, { fields }: TopRow): boolean =>
  first.fields.length === 1 && /^[-+]?[\d.]+,\d+$/.test(fields.join());

/**
 * Checks that the first row of a table is its header. `later` is another row that looks like one.
 * @throws InputError with the option that skips the rows above it.
 */
export function checkHeaderRow(
  name: string,
  [first]: readonly TopRow[],
  later: LaterHeader | undefined,
  { header, summary }: Pick<FormatOptions, 'header'> & { readonly summary: InputSummary },
): void {
  if (first === undefined || later === undefined || header !== undefined) return;
  const { row, isLikely } = later;
  const skip = `--set skip-rows=${row.line - 1}`;
  if (!isLikely) return summary.addRemark(`${showRow(row)} is an item (if these are the names, use ${skip})`);
  throw new InputError(
    `${name} seems to have a title, comments or two header rows: row ${first.line} is ${showRow(first)}, and row ${row.line} is ${showRow(row)}`,
    {
      line: first.line,
      expected: 'a first row with the names of all columns',
      hint: `if row ${row.line} has the names, use ${skip}; if it has units, remove it; if it is an item, use --header on${hasDecimalComma(first, row) ? "; if its comma is a decimal one, use --colsep ';'" : ''}`,
    },
  );
}
