/* Converts the values of Parquet to JSON text. The conversions of the library would round decimals, times and the numbers in JSON. */
import type { ParquetParsers, SchemaElement, SchemaTree } from 'hyparquet';
import { formatDecimal, formatMembers } from './core/json-text.js';

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const decode = (bytes: Uint8Array | undefined) => bytes && decoder.decode(bytes);
const dayMs = 86_400_000;
const secondNs = 1_000_000_000n;

// eslint-disable-next-line no-restricted-globals -- This formats a given time, and reads no clock.
const formatIso = (epochMs: number): string => new Date(epochMs).toISOString();

/** With these parsers, the library returns times and JSON as text. */
export const parsers: Partial<ParquetParsers> = {
  stringFromBytes: decode,
  jsonFromBytes: decode,
  dateFromDays: (days) => formatIso(days * dayMs).split('T')[0],
  timestampFromMilliseconds: (ms) => formatTime(ms * 1_000_000n),
  timestampFromMicroseconds: (us) => formatTime(us * 1_000n),
  timestampFromNanoseconds: formatTime,
};

/** Without its annotation, the library returns a decimal as it is stored. */
export const withRawDecimal = (element: SchemaElement): SchemaElement =>
  element.converted_type === 'DECIMAL' || element.logical_type?.type === 'DECIMAL'
    ? { ...element, converted_type: undefined, logical_type: undefined }
    : element;

/** Returns the JSON text of a value of a column. @throws TypeError if JSON cannot represent it. */
export function formatValue(value: unknown, column: SchemaTree): string {
  if (value === null || value === undefined) return 'null';
  const { element, children } = column;
  const [inner] = children;
  if (Array.isArray(value)) {
    const member = element.converted_type === 'LIST' && inner ? (inner.children[0] ?? inner) : column;
    return `[${value.map((one) => formatValue(one, member)).join()}]`;
  }
  if (inner === undefined) return formatScalar(value, column);
  if (element.logical_type?.type === 'VARIANT') return refuse(column, 'variants');
  const members = value as Record<string, unknown>;
  const mapped = element.converted_type === 'MAP' ? inner.children[1] : undefined;
  if (mapped !== undefined)
    return formatMembers(Object.entries(members).map(([key, one]) => [key, formatValue(one, mapped)]));
  return formatMembers(children.map((child) => [child.element.name, formatValue(members[child.element.name], child)]));
}

function formatScalar(value: unknown, column: SchemaTree): string {
  const { type, converted_type: converted, logical_type: logical, scale = 0 } = column.element;
  if (converted === 'JSON') return toJsonLine(value as string);
  if (converted === 'DECIMAL') return `"${formatDecimal(toInteger(value), scale)}"`;
  if (logical?.type === 'TIMESTAMP' && logical.isAdjustedToUTC) return `"${value as string}Z"`;
  if (logical?.type === 'TIME' || converted?.startsWith('TIME_')) return refuse(column, 'times of day');
  if (ArrayBuffer.isView(value)) return refuse(column, 'binary data');
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'number' || type === 'INT32') return JSON.stringify(value);
  // JSON has no such numbers. `float` of Python and `Number` of JavaScript read these texts.
  if (!Number.isFinite(value)) return `"${value}"`;
  // With a decimal point, Python gets a float in every row.
  return Object.is(value, -0) ? '-0.0' : String(value).replace(/^-?\d+$/, '$&.0');
}

/** @throws SyntaxError if the text is not one JSON value. */
function toJsonLine(json: string): string {
  JSON.parse(json);
  return json.replaceAll(/[\r\n]/g, ' ');
}

/** A long decimal is stored as big-endian bytes in two's complement. */
function toInteger(value: unknown): bigint {
  if (typeof value === 'number' || typeof value === 'bigint') return BigInt(value);
  const bytes = Buffer.from(value as Uint8Array);
  return BigInt.asIntN(bytes.length * 8, BigInt(`0x0${bytes.toString('hex')}`));
}

function formatTime(epochNs: bigint): string {
  const fraction = ((epochNs % secondNs) + secondNs) % secondNs;
  const seconds = formatIso(Number((epochNs - fraction) / 1_000_000n)).replace('.000Z', '');
  return fraction === 0n
    ? seconds
    : `${seconds}.${String(fraction)
        .padStart(9, '0')
        .replace(/(?:000){1,2}$/, '')}`;
}

function refuse({ path }: SchemaTree, what: string): never {
  throw new TypeError(`the column ${path[0]} contains ${what}, which an item cannot hold`);
}
