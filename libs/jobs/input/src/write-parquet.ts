import { type SchemaElement, ByteWriter, ParquetWriter } from 'hyparquet-writer';
import { getJsonType } from './core/json-text.js';
import type { Column } from './core/table.js';
import { type ColumnType, parseType } from './parquet-types.js';
import { type TableFormat, type TableWriter, type WriteOptions, isUnicode } from './table-format.js';

/** `integer` fits a double and 64 bits, and `long` only 64 bits. `kept` fits the type that its column has in the input. */
type Kind = 'text' | 'boolean' | 'integer' | 'long' | 'double' | 'json' | 'kept';

/** A column has the first type that holds all its cells unchanged. */
const types: readonly (ColumnType & { readonly holds: readonly Kind[] })[] = [
  { holds: ['text'], element: { type: 'BYTE_ARRAY', converted_type: 'UTF8' }, parse: JSON.parse },
  { holds: ['boolean'], element: { type: 'BOOLEAN' }, parse: JSON.parse },
  { holds: ['integer', 'long'], element: { type: 'INT64' }, parse: BigInt },
  // The dictionary of the library takes -0 and 0 for the same value.
  { holds: ['integer', 'double'], element: { type: 'DOUBLE' }, encoding: 'PLAIN', parse: Number },
];
const jsonType: ColumnType = { element: { type: 'BYTE_ARRAY', converted_type: 'JSON' }, parse: String };

/** Programs print a double with at most this number of significant digits. */
const doubleDigitsMax = 17;

/** Returns the format Parquet. The columns of the items keep their types. Lists, objects and columns of mixed types have the type JSON. */
export function createParquetFormat({ form }: WriteOptions): TableFormat<Kind> {
  const kept = new Map(form?.columnTypes?.map(([column, type = '']) => [column, parseType(type)]));
  const chooseType = ({ name, kinds }: Column<Kind>): ColumnType =>
    ([...kinds].every((kind) => kind === 'kept') ? kept.get(name) : undefined) ??
    types.find(({ holds }) => [...kinds].every((kind) => holds.includes(kind))) ??
    jsonType;
  return {
    // The encoding of a row group blocks the event loop of the node, so groups are small.
    groupChars: 512 * 1024,
    classify: (json, field) => (field !== undefined && canHold(kept.get(field), json) ? 'kept' : classify(json)),
    open: (columns) => openFile(columns.map((column) => ({ name: column.name, ...chooseType(column) }))),
  };
}

function canHold(type: ColumnType | undefined, json: string): boolean {
  try {
    return type?.parse(json) !== undefined;
  } catch {
    return false;
  }
}

function openFile(columns: readonly (ColumnType & { readonly name: string })[]): TableWriter {
  const schema: SchemaElement[] = [
    { name: 'root', num_children: columns.length },
    ...columns.map(({ name, element }) => ({ name, repetition_type: 'OPTIONAL' as const, ...element })),
  ];
  const bytes = new ByteWriter();
  const writer = new ParquetWriter({ writer: bytes, schema: schema.map(withoutMeaning), statistics: false });
  return {
    write(rows) {
      const columnData = columns.map(({ name, encoding, parse }, at) => ({
        name,
        encoding,
        data: rows.map(({ [at]: json = 'null' }) => (json === 'null' ? null : parse(json))),
      }));
      void writer.write({ columnData, rowGroupSize: rows.length });
      return takeBytes(bytes);
    },
    finish() {
      writer.schema = schema;
      void writer.finish();
      return takeBytes(bytes);
    },
  };
}

/** The library would convert values again, and round them. So it writes their stored form, and only the footer has their real type. */
const withoutMeaning = (element: SchemaElement): SchemaElement => ({
  ...element,
  converted_type: element.type === 'BYTE_ARRAY' ? 'UTF8' : undefined,
  logical_type: undefined,
});

function takeBytes(writer: ByteWriter): Uint8Array {
  const bytes = writer.getBytes().slice();
  writer.index = 0;
  return bytes;
}

function classify(json: string): Kind {
  const type = getJsonType(json);
  if (type === 'string') return isUnicode(JSON.parse(json) as string) ? 'text' : 'json';
  if (type === 'number') return classifyNumber(json);
  return type === 'boolean' ? type : 'json';
}

function classifyNumber(json: string): Kind {
  const value = Number(json);
  if (!Number.isFinite(value)) return 'json';
  if (/^(?:0|-?[1-9]\d*)$/.test(json)) {
    if (Number.isSafeInteger(value)) return 'integer';
    return BigInt.asIntN(64, BigInt(json)) === BigInt(json) ? 'long' : 'json';
  }
  const digits = /[1-9](?:\d*[1-9])?/.exec(json.replaceAll(/e.*|\./gi, ''))?.[0].length ?? 0;
  return digits <= (value === 0 ? 0 : doubleDigitsMax) ? 'double' : 'json';
}
