import { findDataField } from './core/csv-head.js';
import { type Pair, Table } from './core/table.js';
import { type TableFormat, TableError, isUnicode } from './table-format.js';

/** Returns the format CSV or TSV. As in Postgres, null is an empty field, and an empty text is `""`. */
function createCsvFormat(delimiter: ',' | '\t'): TableFormat<'plain' | 'quoted'> {
  // Many readers of tab-separated values know no quotes, so such a table has them only where they are unavoidable.
  const special = delimiter === ',' ? /^$|[",\r\n]/ : /^$|^"|[\t\r\n]/;
  const formatCell = (json: string): string => {
    if (json === 'null') return '';
    const text = toText(json);
    return special.test(text) ? quote(text) : text;
  };
  return {
    groupChars: 64 * 1024,
    classify: (json) => (special.test(checkText(toText(json))) ? 'quoted' : 'plain'),
    open(columns, hasBlankRow) {
      const names = columns.map(({ name }) => checkText(name));
      if (hasBlankRow && names.length === 1)
        throw new TableError('a row has only null, and readers would skip its empty line');
      if (/^sep=/i.test(names[0] ?? ''))
        throw new TableError('the first name begins with sep=, which declares a delimiter');
      // Quoted names show the delimiter, mark the row as a header, and show that quotes between tabs have a meaning.
      const isQuoted = areAmbiguous(names) || (delimiter === '\t' && columns.some(({ kinds }) => kinds.has('quoted')));
      const header = names.length === 0 ? [] : [isQuoted ? names.map(quote) : names];
      return {
        write: (rows) =>
          Buffer.from(
            [...header.splice(0), ...rows.map((row) => row.map(formatCell))]
              .map((row) => `${row.join(delimiter)}\n`)
              .join(''),
          ),
        finish: () => new Uint8Array(),
      };
    },
  };
}

const toText = (json: string): string => (json.startsWith('"') ? (JSON.parse(json) as string) : json);

const quote = (text: string): string => `"${text.replaceAll('"', '""')}"`;

const areAmbiguous = (names: readonly string[]): boolean =>
  names.some((name) => /^\s|[",;\t\r\n]/.test(name)) || findDataField(names) !== undefined;

function checkText(text: string): string {
  if (isUnicode(text) && !text.includes('\0')) return text;
  throw new TableError(`${JSON.stringify(text.slice(0, 100))} contains a NUL character or a lone surrogate`);
}

type ReadPairs = () => AsyncIterable<readonly Pair[]>;

/**
 * Yields a file with the rows of items and results. Calls `read` twice, because the columns depend on all rows. The same pairs always give
 * the same bytes, so a download can continue on another node.
 * @throws TableError before the first byte; any error of `read`.
 */
export async function* writeTable(
  format: 'csv' | 'tsv' | 'parquet',
  read: ReadPairs,
): AsyncGenerator<Uint8Array, void> {
  if (format === 'parquet') yield* write((await import('./write-parquet.js')).parquetFormat, read);
  else yield* write(createCsvFormat(format === 'csv' ? ',' : '\t'), read);
}

async function* write<Kind>(format: TableFormat<Kind>, read: ReadPairs): AsyncGenerator<Uint8Array, void> {
  const table = new Table(format.classify);
  for await (const pairs of read()) for (const pair of pairs) table.learn(pair);
  const columns = table.listColumns();
  // Readers replace an empty name, and remove a byte order mark.
  const lost = columns.find(({ name }) => /^(?:\ufeff|$)/.test(name) || !isUnicode(name));
  if (lost !== undefined)
    throw new TableError(
      `the name ${JSON.stringify(lost.name.slice(0, 100))} is empty, or has a byte order mark or a lone surrogate`,
    );
  if (columns.length === 0 && table.hasBlankRow) throw new TableError('the rows have no fields');
  const writer = format.open(columns, table.hasBlankRow);
  const group: string[][] = [];
  let chars = 0;
  for await (const pairs of read())
    for (const row of listRows(table, pairs)) {
      group.push(row);
      chars += row.reduce((sum, { length }) => sum + length + 1, 0);
      if (chars < format.groupChars) continue;
      yield writer.write(group.splice(0));
      chars = 0;
    }
  yield writer.write(group);
  yield writer.finish();
}

function* listRows<Kind>(table: Table<Kind>, pairs: readonly Pair[]): Generator<string[], void> {
  for (const pair of pairs) yield* table.listRows(pair);
}
