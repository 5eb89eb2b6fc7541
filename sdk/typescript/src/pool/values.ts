/**
 * Encodes the arguments and results of a pool. They arrive as after `structuredClone`, with the differences that the README lists. The
 * library devalue defines the format. Its parser runs no code and sets no prototype, so a result can come from a node that is not trusted.
 */
import { DevalueError, parse, stringify } from 'devalue';
import { BytesReader, BytesWriter } from './bytes.js';
import { createErrorReviver, describeError, isError } from './error-values.js';
import { createRecordReviver, getTag } from './records.js';

/** A value, and the binary data to which its text refers. */
export interface EncodedValue {
  readonly text: string;
  readonly bytes: Buffer;
}

const operations = {
  /** An instance of a class arrives as a plain object. Objects of other kinds, such as a `WeakMap` or a `Blob`, have hidden content. */
  shapeOf: (value: object) =>
    getTag(value) === 'Object'
      ? ({ kind: 'plain', keys: Object.keys(value) } as const)
      : ({ kind: 'not-plain' } as const),
};

/**
 * Encodes a value, and copies its buffers. So later changes of the value have no effect. `name` stands for the value in an error.
 * @throws TypeError with the path of a part that cannot be sent, such as `result.items[0].onDone`.
 */
export function encodeValue(value: unknown, name: string): EncodedValue {
  const writer = new BytesWriter();
  const reducers = { Bytes: writer.write, Error: describeError, ArrayWithFields: describeArrayWithFields };
  try {
    return { text: stringify(value, reducers, { operations }), bytes: writer.join() };
  } catch (thrown) {
    if (!(thrown instanceof DevalueError)) throw thrown;
    throw new TypeError(`${name}${thrown.path} cannot be sent to another process, because ${explain(thrown)}`);
  }
}

/** Returns about the memory that a value takes. */
export const countBytes = ({ text, bytes }: EncodedValue): number => text.length + bytes.length;

/** @throws Error if the text is not the result of {@link encodeValue}. */
export function decodeValue({ text, bytes }: EncodedValue): unknown {
  return parse(text, {
    Bytes: new BytesReader(bytes).read,
    Error: createErrorReviver(),
    ArrayWithFields: createRecordReviver(() => [], Object.assign),
  });
}

/** Like {@link encodeValue}, but never fails: a field of an error that cannot be sent is replaced by a text with the reason. */
export function encodeThrown(thrown: unknown): EncodedValue {
  try {
    return encodeValue(thrown, 'error');
  } catch {
    return encodeValue(replaceUnsendable(thrown, 'error', causesMax), 'error');
  }
}

/** A chain of causes can be circular. */
const causesMax = 5;

function replaceUnsendable(value: unknown, name: string, depth: number): unknown {
  try {
    encodeValue(value, name);
    return value;
  } catch (thrown) {
    const record = depth > 0 && describeError(value);
    if (!record) return `[${isError(thrown) ? thrown.message : `${name} cannot be read`}]`;
    const fields = Object.entries(record)
      .filter(([key]) => key !== '__proto__')
      .map(([key, field]) => [key, replaceUnsendable(field, `${name}.${key}`, depth - 1)]);
    return createErrorReviver()(Object.fromEntries(fields));
  }
}

function explain({ message, value }: DevalueError): string {
  if (message.includes('__proto__')) return 'it has a property named __proto__';
  return `its type is ${typeof value === 'object' && value !== null ? getTag(value) : typeof value}`;
}

/** devalue would drop the named properties of an array, such as the `groups` of a match. They follow its indexes. */
function describeArrayWithFields(value: unknown): object | false {
  if (!Array.isArray(value)) return false;
  const lastKey = Object.keys(value).at(-1) ?? '0';
  const isIndex = /^(0|[1-9]\d*)$/.test(lastKey) && Number(lastKey) <= value.length;
  return !isIndex && Object.fromEntries([['length', value.length], ...Object.entries(value)]);
}
