import { MsgpackReader, type ReadFault } from './msgpack-reader.js';
import { MsgpackWriter } from './msgpack-writer.js';
import { Work } from './work.js';
import { type Field, type FieldType, type Fields, type SchemaName, schemas } from './schema.js';

/** Result of decoding: the value, or the problem. Invalid input never causes an exception. */
export type Decoded<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly problem: string };

/** Creates a successful result. */
export function toDecoded<T>(value: T): Decoded<T> {
  return { ok: true, value };
}

/** Creates a failed result. */
export function decodeError(problem: string): Decoded<never> {
  return { ok: false, problem };
}

type Value = number | boolean | string | Uint8Array | undefined;
type Values = Record<string, Value>;

const compareKeys = (a: Field, b: Field): number => (a.key < b.key ? -1 : 1);
const sorted = new Map<string, readonly Field[]>(
  Object.entries(schemas).map(([name, fields]) => [name, [...fields].sort(compareKeys)]),
);
const maxima = { u8: 0xff, u16: 0xffff, u32: 0xffff_ffff, int: Number.MAX_SAFE_INTEGER } as const;

/** Encodes a struct as a map with sorted keys. If `code` is set, the result starts with this byte. */
export function encodeStruct<K extends SchemaName>(schema: K, record: Fields<K>, code?: number): Uint8Array {
  return encodeFields(schema, record, code);
}

/**
 * Like {@link encodeStruct}, for a schema that is not known at compile time. `values` must contain all fields of the schema. Other entries
 * are ignored.
 */
export function encodeFields(schema: SchemaName, values: Readonly<Values>, code?: number): Uint8Array {
  const writer = new MsgpackWriter();
  if (code !== undefined) writer.writeByte(code);
  const present = (sorted.get(schema) ?? []).filter(
    (field) => field.omitEmpty !== true || !isEmpty(values[field.name]),
  );
  writer.map(present.length);
  for (const field of present) {
    writer.writeText(field.key);
    writeValue(writer, field.type, values[field.name]);
  }
  return writer.finish();
}

function isEmpty(value: Value): boolean {
  return value === undefined || value === 0 || value === '' || (value instanceof Uint8Array && value.length === 0);
}

function writeValue(writer: MsgpackWriter, type: FieldType, value: Value): void {
  if (type === 'bytes') writer.writeBytes(value instanceof Uint8Array ? value : undefined);
  else if (type === 'text') writer.writeText(typeof value === 'string' ? value : '');
  else if (type === 'bool') writer.writeBool(value === true);
  else writer.writeUint(typeof value === 'number' ? value : 0);
}

/**
 * Reads one struct. Missing fields are zero, and unknown fields are skipped. If a field occurs twice, the last value is used. Byte fields
 * are copies of the input.
 */
export function readStruct<K extends SchemaName>(
  schema: K,
  reader: MsgpackReader,
): { readonly value: Fields<K> } | { readonly fault: ReadFault } {
  const fields: readonly Field[] = schemas[schema];
  const values: Values = Object.fromEntries(fields.map((field) => [field.name, getZeroValue(field.type)]));
  const { form, size } = reader.readStructHeader();
  for (let i = 0; i < size && reader.fault === undefined; i++) {
    const field = form === 'array' ? fields[i] : findField(fields, reader.readText());
    if (field === undefined) reader.skip();
    else values[field.name] = readValue(reader, field.type);
  }
  // The type assertion is safe, because the values have the fields and types of the schema.
  return reader.fault === undefined ? { value: values as Fields<K> } : { fault: reader.fault };
}

function findField(fields: readonly Field[], key: string): Field | undefined {
  return fields.find((field) => field.key === key);
}

function getZeroValue(type: FieldType): Value {
  if (type === 'bytes') return undefined;
  if (type === 'text') return '';
  return type === 'bool' ? false : 0;
}

function readValue(reader: MsgpackReader, type: FieldType): Value {
  if (type === 'bytes') return reader.readBytes()?.slice();
  if (type === 'text') return reader.readText();
  if (type === 'bool') return reader.readBool();
  return reader.readUint(maxima[type]);
}

/** Decodes one complete struct. Bytes after it are ignored. */
export function decodeStruct<K extends SchemaName>(
  schema: K,
  bytes: Uint8Array,
  from = 0,
  work = new Work(),
): Decoded<Fields<K>> {
  const result = readStruct(schema, new MsgpackReader(bytes, from, work));
  if ('value' in result) return toDecoded(result.value);
  return decodeError(result.fault === 'short' ? 'truncated' : result.fault.problem);
}
