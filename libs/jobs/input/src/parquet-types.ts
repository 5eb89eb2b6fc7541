/* The types of Parquet that JSON lacks. They have names such as `decimal(10,2)`, so that a job can keep them for its table of results. */
import type { SchemaElement } from 'hyparquet';
import type { SchemaElement as WrittenElement } from 'hyparquet-writer';

/** How the cells of a column are stored. */
export interface ColumnType {
  readonly element: Omit<WrittenElement, 'name'>;
  readonly encoding?: 'PLAIN';
  /** Returns the stored form of a cell. @throws Error if the type cannot hold it. */
  readonly parse: (json: string) => unknown;
}

/** Returns the name of the type of a column. Returns undefined for text, which is the default, and for nested columns. */
export function nameType(element: SchemaElement): string | undefined {
  const { type, converted_type: converted, logical_type: logical, precision, scale = 0 } = element;
  if (type === undefined || element.repetition_type === 'REPEATED') return undefined;
  if (converted === 'DECIMAL') return `decimal(${precision},${scale})`;
  if (converted === 'DATE') return 'date';
  if (logical?.type === 'TIMESTAMP') return `timestamp(${logical.unit}${logical.isAdjustedToUTC ? ',UTC' : ''})`;
  if (converted?.startsWith('TIMESTAMP_')) return `timestamp(${converted.slice('TIMESTAMP_'.length)})`;
  if (type === 'INT96') return 'timestamp(NANOS)';
  if (converted?.includes('INT_')) return converted.replace('_', '').toLowerCase();
  return type.endsWith('BYTE_ARRAY') ? undefined : type.toLowerCase();
}

/** Readers accept decimals of at most 32 bytes. */
const decimalDigitsMax = 76;

/** Returns the type with this name, or undefined if the name is unknown. */
export function parseType(name: string): ColumnType | undefined {
  const [, unsigned, bits] = /^(u?)int(8|16|32|64)$/.exec(name) ?? [];
  if (bits !== undefined) return toIntegerType(Number(bits), unsigned === '');
  const [, precision, scale] = /^decimal\(([1-9]\d?),(\d\d?)\)$/.exec(name) ?? [];
  if (Number(precision) <= decimalDigitsMax) return toDecimalType(Number(precision), Number(scale));
  const [, unit, zone] = /^timestamp\((MILLIS|MICROS|NANOS)(,UTC)?\)$/.exec(name) ?? [];
  if (unit !== undefined) return toTimestampType(unit as keyof typeof unitNs, zone !== undefined);
  if (name === 'float' || name === 'double')
    return { element: { type: name === 'float' ? 'FLOAT' : 'DOUBLE' }, encoding: 'PLAIN', parse: parseFloatCell };
  if (name === 'boolean')
    return { element: { type: 'BOOLEAN' }, parse: (json) => match(/^(?:true|false)$/, json)[0] === 'true' };
  if (name !== 'date') return undefined;
  const parse = (json: string): number => Number(toEpochNs(`${match(/^"([-+\d]+)"$/, json)[1]}T00:00:00`) / dayNs);
  return { element: { type: 'INT32', converted_type: 'DATE', logical_type: { type: 'DATE' } }, parse };
}

function match(pattern: RegExp, json: string): RegExpExecArray {
  const found = pattern.exec(json);
  if (found === null) throw new TypeError('the cell has another type');
  return found;
}

function checkRange(value: bigint, bits: number, isSigned = true): bigint {
  if ((isSigned ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value)) === value) return value;
  throw new RangeError('the cell is out of range');
}

const parseFloatCell = (json: string): number =>
  Number(match(/^(?:-?\d.*|"(?:NaN|-?Infinity)")$/, json)[0].replaceAll('"', ''));

function toIntegerType(bits: number, isSigned: boolean): ColumnType {
  const converted = `${isSigned ? '' : 'U'}INT_${bits}` as WrittenElement['converted_type'];
  return {
    element: { type: bits === 64 ? 'INT64' : 'INT32', converted_type: converted },
    parse(json) {
      const value = checkRange(BigInt(json), bits, isSigned);
      return bits === 64 ? BigInt.asIntN(64, value) : Number(BigInt.asIntN(32, value));
    },
  };
}

function toDecimalType(precision: number, scale: number): ColumnType {
  const length = precision <= 38 ? 16 : 32;
  return {
    element: { type: 'FIXED_LEN_BYTE_ARRAY', type_length: length, converted_type: 'DECIMAL', precision, scale },
    encoding: 'PLAIN',
    parse(json) {
      const [, whole = '', fraction = ''] = match(/^"(-?\d+)(?:\.(\d+))?"$/, json);
      const value = BigInt(whole + fraction);
      if (fraction.length !== scale || String(value).replace('-', '').length > precision)
        throw new RangeError('the cell has other digits');
      const hex = BigInt.asUintN(8 * length, value).toString(16);
      return new Uint8Array(Buffer.from(hex.padStart(2 * length, '0'), 'hex'));
    },
  };
}

const unitNs = { MILLIS: 1_000_000n, MICROS: 1_000n, NANOS: 1n };
const dayNs = 86_400_000_000_000n;

function toTimestampType(unit: keyof typeof unitNs, isAdjustedToUTC: boolean): ColumnType {
  return {
    element: { type: 'INT64', logical_type: { type: 'TIMESTAMP', unit, isAdjustedToUTC } },
    parse(json) {
      const [, seconds = '', fraction = ''] = match(/^"([-+\d]+T[\d:]{8})(?:\.(\d{1,9}))?Z?"$/, json);
      const ns = toEpochNs(seconds) + BigInt(fraction.padEnd(9, '0'));
      if (ns % unitNs[unit] !== 0n) throw new RangeError('the cell has more digits');
      return checkRange(ns / unitNs[unit], 64);
    },
  };
}

// eslint-disable-next-line no-restricted-globals -- This parses a given time, and reads no clock.
const toEpochNs = (seconds: string): bigint => BigInt(Date.parse(`${seconds}Z`)) * 1_000_000n;
