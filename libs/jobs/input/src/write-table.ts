import { type Pair, Table } from './core/table.js';
import { type TableFormat, type WriteOptions, TableError, isUnicode } from './table-format.js';
import { createCsvFormat } from './write-csv.js';

type ReadPairs = () => AsyncIterable<readonly Pair[]>;

/**
 * Yields a file with the rows of items and results. Calls `read` twice, because the columns depend on all rows. The same pairs always give
 * the same bytes, so a download can continue on another node.
 * @throws TableError before the first byte; any error of `read`.
 */
export async function* writeTable(
  format: 'csv' | 'tsv' | 'xlsx' | 'parquet',
  read: ReadPairs,
  options: WriteOptions = {},
): AsyncGenerator<Uint8Array, void> {
  if (format === 'parquet') yield* write((await import('./write-parquet.js')).createParquetFormat(options), read);
  else if (format === 'xlsx') yield* write((await import('./xlsx/write-sheet.js')).createSheetFormat(options), read);
  else yield* write(createCsvFormat(format, options), read, options.onGuarded);
}

async function* write<Kind>(
  format: TableFormat<Kind>,
  read: ReadPairs,
  onGuarded?: WriteOptions['onGuarded'],
): AsyncGenerator<Uint8Array, void> {
  const table = new Table(format.classify, format.isGuarded);
  for await (const pairs of read()) for (const pair of pairs) table.learn(pair);
  const columns = table.listColumns();
  // Readers replace an empty name, and remove a byte order mark.
  const lost = columns.find(({ name }) => /^(?:\ufeff|$)/.test(name) || !isUnicode(name));
  if (lost !== undefined)
    throw new TableError(
      `the name ${JSON.stringify(lost.name.slice(0, 100))} is empty, or has a byte order mark or a lone surrogate`,
    );
  if (columns.length === 0 && table.hasBlankRow) throw new TableError('the rows have no fields');
  const writer = format.open(columns, table);
  onGuarded?.(table.countGuarded());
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
