import type { AsyncBuffer } from 'hyparquet';
import { formatMembers } from './core/json-text.js';
import { InputError } from './input-error.js';
import { nameType } from './parquet-types.js';
import { formatValue, parsers, withRawDecimal } from './parquet-values.js';

/** Number of rows that are yielded together. */
const batchRows = 200;

/**
 * Yields the rows of a Parquet file as JSON lines. One row group is in memory at a time. The description of the file is at its end, so a
 * client must call this function: a node cannot read the file from a stream.
 * @throws InputError if the file is damaged, or has a value that JSON cannot represent.
 */
export async function* readParquet(name: string, file: AsyncBuffer): AsyncGenerator<Uint8Array, void> {
  try {
    yield* readGroups(file);
  } catch (error) {
    throw new InputError(`${name} cannot be read as Parquet: ${(error as Error).message}`, {
      hint: `to read the file in your script, use --files ${name}`,
    });
  }
}

/** Returns the columns of a Parquet file that have another type than text, with the names of these types. @throws Error if it is damaged. */
export async function readColumnTypes(file: AsyncBuffer): Promise<[column: string, type: string][]> {
  const { parquetMetadataAsync, parquetSchema } = await import('hyparquet');
  return parquetSchema(await parquetMetadataAsync(file)).children.flatMap(({ element }) => {
    const type = nameType(element);
    return type === undefined ? [] : [[element.name, type]];
  });
}

async function* readGroups(file: AsyncBuffer): AsyncGenerator<Uint8Array, void> {
  const { parquetMetadataAsync, parquetRead, parquetSchema } = await import('hyparquet');
  const { compressors } = await import('hyparquet-compressors');
  const stored = await parquetMetadataAsync(file);
  const columns = parquetSchema(stored).children;
  const metadata = { ...stored, schema: stored.schema.map(withRawDecimal) };
  const formatLine = (row: readonly unknown[]): string =>
    `${formatMembers(columns.map((column, at) => [column.element.name, formatValue(row[at], column)]))}\n`;
  let rowStart = 0;
  for (const group of stored.row_groups) {
    const rowEnd = rowStart + Number(group.num_rows);
    let rows: unknown[][] = [];
    const onComplete = (read: unknown[][]): void => {
      rows = read;
    };
    await parquetRead({ file, metadata, rowStart, rowEnd, compressors, parsers, utf8: false, onComplete });
    for (let at = 0; at < rows.length; at += batchRows)
      yield Buffer.from(
        rows
          .slice(at, at + batchRows)
          .map(formatLine)
          .join(''),
      );
    rowStart = rowEnd;
  }
}
