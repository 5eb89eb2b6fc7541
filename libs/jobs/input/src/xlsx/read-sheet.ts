import type { InputSummary } from '../core/input-summary.js';
import { quoteWord } from '../core/shell-word.js';
import type { FormatOptions } from '../core/table-dialect.js';
import { findLaterHeader, topRowsMax } from '../core/table-top.js';
import type { Row } from '../csv-records.js';
import { formatRows } from '../csv-rows.js';
import { InputError, createSkipError } from '../input-error.js';
import type { OpenedInput } from '../open-input.js';
import { checkHeaderRow } from '../table-header.js';
import { Archive, createSizeError, workbookLimits } from './archive.js';
import { type SheetRow, readSheetRows } from './sheet-rows.js';
import { surveySheet } from './survey-sheet.js';
import { type Sheet, type Workbook, openWorkbook } from './workbook.js';

interface SheetOptions extends FormatOptions {
  readonly itemBytesMax: number;
  readonly summary: InputSummary;
}

const nothing = new Uint8Array();
/** Maximum number of sheets that a message names. */
const shownSheetsMax = 20;

/**
 * Yields the rows of an `.xlsx` file as lines of JSON, like those of a CSV file. Yields empty pieces before the first row, so that the
 * caller can keep its upload alive.
 * @throws InputError if the file is damaged or too large, or if it is not clear which rows are the items; any error of the stream.
 */
export async function* readSheet(
  { name, bytes }: OpenedInput,
  options: SheetOptions,
): AsyncGenerator<Uint8Array, void> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of bytes) {
    if ((size += chunk.length) > workbookLimits.fileBytes) throw createSizeError(name, 'has', workbookLimits.fileBytes);
    chunks.push(chunk);
    yield nothing;
  }
  try {
    const workbook = yield* openWorkbook(await Archive.open(name, Buffer.concat(chunks.splice(0))));
    const sheet =
      options.sheet === undefined ? yield* findOnlySheet(workbook, options) : findSheet(workbook, options.sheet);
    if (sheet === undefined) return;
    const { merged, columnTypes } = yield* surveySheet(workbook, sheet, options);
    options.summary.columnTypes ??= columnTypes;
    const rows = checkRows(name, readSheetRows(workbook, sheet, options, merged), options);
    yield* formatRows(rows, { name, header: options.header, summary: options.summary, hasExactNames: false });
  } catch (error) {
    if (error instanceof InputError) throw error;
    throw new InputError(
      `${name} cannot be read as a workbook: ${(error as Error).message.split('\n')[0]?.slice(0, 200)}`,
      {
        hint: 'open the file in a spreadsheet, and save it again as .xlsx',
      },
    );
  }
}

const formatSheetHint = (sheets: readonly Sheet[]): string =>
  `use ${sheets
    .slice(0, shownSheetsMax)
    .map(({ name }) => `--set sheet=${quoteWord(name.slice(0, 100))}`)
    .join(' or ')}`;

function findSheet({ archive, sheets }: Workbook, wanted: string): Sheet {
  // A form has no shell that would remove the quotes of the hint. The name of a sheet cannot begin with one.
  const found = sheets.find(({ name }) =>
    [name, quoteWord(name)].some((one) => one.toLowerCase() === wanted.toLowerCase()),
  );
  if (found !== undefined) return found;
  throw new InputError(`${archive.name} has no sheet ${JSON.stringify(wanted)}`, { hint: formatSheetHint(sheets) });
}

/** Returns the only visible sheet with data. The first of several could also be a page of notes. */
async function* findOnlySheet(
  workbook: Workbook,
  options: SheetOptions,
): AsyncGenerator<Uint8Array, Sheet | undefined> {
  const visible = workbook.sheets.filter(({ isHidden }) => !isHidden);
  if (visible.length === 1) return visible[0];
  const filled: Sheet[] = [];
  for (const sheet of visible)
    for await (const rows of readSheetRows(workbook, sheet, options)) {
      yield nothing;
      if (rows.length === 0) continue;
      filled.push(sheet);
      break;
    }
  if (filled.length < 2) return filled[0];
  throw new InputError(`${workbook.archive.name} has ${filled.length} sheets with data`, {
    hint: formatSheetHint(filled),
  });
}

/** Holds back the first rows until they show that the table has no title. A sheet omits empty cells, so short rows are extended. */
async function* checkRows(
  name: string,
  batches: AsyncIterable<SheetRow[]>,
  options: SheetOptions,
): AsyncGenerator<Row[], void> {
  const held: SheetRow[] = [];
  let width: number | undefined;
  const release = (): Row[] => {
    width ??= checkTop(name, held.slice(0, topRowsMax), options);
    const length = width;
    return held.splice(0).map(({ cells }) => cells.concat(Array<null>(Math.max(0, length - cells.length)).fill(null)));
  };
  let previous: number | undefined;
  let gaps = 0;
  let hasRows = false;
  const { skipRows = 0 } = options;
  for await (const rows of batches) {
    hasRows ||= rows.length > 0;
    for (const row of rows.filter(({ line }) => line > skipRows)) {
      gaps += row.line - (previous ?? row.line - 1) - 1;
      previous = row.line;
      held.push(row);
    }
    yield width === undefined && held.length < topRowsMax ? [] : release();
  }
  if (hasRows && previous === undefined) throw createSkipError(name, skipRows);
  yield release();
  if (width === 1) options.summary.addEmptyLines(gaps);
}

/** Returns the number of columns. */
function checkTop(name: string, top: readonly SheetRow[], options: SheetOptions): number {
  const decode = (cell: string | null): string =>
    Buffer.from(cell?.slice(0, 200) ?? '', 'latin1')
      .toString()
      .trim();
  const rows = top.map(({ line, cells }) => ({ line, fields: cells.map(decode) }));
  checkHeaderRow(name, rows, findLaterHeader(rows), options);
  return Math.max(0, ...top.map(({ cells }) => cells.length));
}
