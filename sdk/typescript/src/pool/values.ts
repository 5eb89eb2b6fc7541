/**
 * Encodes the arguments and results of a pool. A value arrives as it was, or is refused (ADR 32). The library devalue defines the format.
 * A result can come from a node that is not trusted: it can name only registered classes, and only their functions `decode` run.
 */
import { DevalueError, defaultParseOperations, parse, stringify } from 'devalue';
import { markFinal } from '../fail.js';
import { BytesReader, BytesWriter } from './bytes.js';
import { findClassOf } from './classes.js';
import { DecodeBudget } from './decode-budget.js';
import { createErrorReviver, describeError, isError, readThrown, toBareError } from './error-values.js';
import { createInstanceReviver, describeByJson, describeInstance, findClassProblem, toUserPath } from './instances.js';
import { type ValueRecord, checkRecord, createRecordReviver, getTag, prepareKey } from './records.js';
import { type FieldFilter, describeThrownError, describeThrownInstance } from './thrown-errors.js';

/** A value, and the binary data to which its text refers. */
export interface EncodedValue {
  readonly text: string;
  readonly bytes: Buffer;
}

/** The role of a value in its call. It begins the path in an error. */
export type ValueRole = 'arguments' | 'item' | 'result';

/** The user must know whether the effects of the call have happened, such as a write to a database. */
const consequences: Readonly<Record<ValueRole, string>> = {
  arguments: 'Nothing has run',
  item: 'Nothing has run for this item',
  result: 'The method has run, and is not tried again',
};

/**
 * Encodes a value, and copies its buffers. So later changes of the value have no effect.
 * @throws TypeError with the path of a part that cannot be sent, such as `result.items[0].onDone`. It prevents a retry.
 */
export function encodeValue(value: unknown, role: ValueRole): EncodedValue {
  try {
    return write(value);
  } catch (thrown) {
    throw refuse(describeRefusal(thrown, role), role, thrown);
  }
}

/** @throws TypeError if the text is invalid, or names a class that is not registered. It prevents a retry. */
export function decodeValue(encoded: EncodedValue, role: ValueRole): unknown {
  try {
    return read(encoded, false);
  } catch (thrown) {
    throw refuse(`the ${role} cannot be read: ${readThrown(thrown).message}`, role, thrown);
  }
}

/** Returns about the memory that a value takes. */
export const countBytes = ({ text, bytes }: EncodedValue): number => text.length + bytes.length;

/** Like {@link encodeValue}, but never fails. Unknown classes are dropped, and a field that cannot be sent becomes a text with the reason. */
export function encodeThrown(thrown: unknown): EncodedValue {
  try {
    return write(thrown, (field) => field);
  } catch {
    return writeRepaired(thrown);
  }
}

function writeRepaired(thrown: unknown): EncodedValue {
  try {
    return write(thrown, replaceUnsendable);
  } catch (refusal) {
    // It is unknown which fields the error would hide, so none of them travels.
    return write(isError(thrown) ? toBareError(thrown) : `[${describeRefusal(refusal, 'error')}]`);
  }
}

/** A field is replaced as a whole, because one with a function often leads to a socket, and from there to unrelated data of the program. */
function replaceUnsendable(field: unknown, path: string): unknown {
  try {
    // The errors inside this field get their own replacements.
    write(field, () => undefined);
    return field;
  } catch (refusal) {
    return `[${describeRefusal(refusal, path)}]`;
  }
}

/** Reverses {@link encodeThrown}. An error whose class is not registered here arrives as an `Error`. @throws Error if the text is invalid. */
export const decodeThrown = (encoded: EncodedValue): unknown => read(encoded, true);

const refuse = (reason: string, role: ValueRole, cause: unknown): TypeError =>
  markFinal(new TypeError(`${reason}. ${consequences[role]}.`, cause instanceof DevalueError ? {} : { cause }));

/** A `filter` marks the value as thrown. Then unknown classes are accepted. */
function write(value: unknown, filter?: FieldFilter): EncodedValue {
  const writer = new BytesWriter();
  // A reducer does not know its path. So it leaves a refused object to devalue, which reports the path of an object without a known kind.
  const isRefused = (one: object): boolean => !filter && findProblem(one) !== undefined;
  const reduce = (describe: (one: object) => unknown) => (one: unknown) =>
    typeof one === 'object' && one !== null && !isRefused(one) && describe(one);
  const reducers = {
    Instance: reduce(filter ? (one) => describeThrownInstance(one, filter) : describeInstance),
    Bytes: reduce(writer.write),
    Error: reduce(filter ? (one) => describeThrownError(one, filter) : describeError),
    ...(filter && { Json: reduce(describeByJson) }),
    ArrayWithFields: reduce(describeArrayWithFields),
  };
  const operations = {
    tagOf: (one: object) => (isRefused(one) ? 'Refused' : getTag(one)),
    // Objects of other kinds, such as a `WeakMap` or a `Blob`, have hidden content.
    shapeOf: (one: object) =>
      getTag(one) === 'Object' && !isRefused(one)
        ? ({ kind: 'plain', keys: Object.keys(one) } as const)
        : ({ kind: 'not-plain' } as const),
  };
  return { text: stringify(value, reducers, { operations }), bytes: writer.join() };
}

function read({ text, bytes }: EncodedValue, isLenient: boolean): unknown {
  const revivers = {
    Instance: createInstanceReviver(isLenient, new DecodeBudget(text.length + bytes.length)),
    Bytes: new BytesReader(bytes).read,
    Error: createErrorReviver(),
    Json: (record: unknown) => checkRecord(record)['$content'],
    ArrayWithFields: createRecordReviver(createEmptyArray, fillArray),
  };
  return parse(text, revivers, { operations: { set: setProperty } });
}

function setProperty(target: ValueRecord, key: string | number, value: unknown): void {
  prepareKey(target, key);
  target[key] = value;
}

/** Returns why an object would change on its way, or undefined. */
function findProblem(value: object): string | undefined {
  const problem = findClassProblem(value);
  if (problem !== undefined || findClassOf(value) !== undefined) return problem;
  // It may hide a property from a response.
  if (Object.hasOwn(value, 'toJSON') && typeof Reflect.get(value, 'toJSON') === 'function')
    return 'its function toJSON would be lost. Send the result of that function instead';
  const [added] = contentTags.has(getTag(value)) ? Object.keys(value) : [];
  return added && `its property ${added} would be lost. Put it next to the ${getTag(value)} in a plain object`;
}

/** Of these objects, only the content travels. */
const contentTags = new Set(['Map', 'Set', 'Date', 'RegExp', 'ArrayBuffer']);

/** An error that devalue has not raised comes from a getter or from a function `encode`, for example. */
function describeRefusal(thrown: unknown, name: string): string {
  if (!(thrown instanceof DevalueError))
    return `${name} cannot be sent to another process: ${readThrown(thrown).message}`;
  return `${name}${toUserPath(thrown.path)} cannot be sent to another process, because ${explain(thrown)}`;
}

function explain({ message, value, path }: DevalueError): string {
  if (message.includes('__proto__')) return 'it has a property named __proto__';
  const isObject = typeof value === 'object' && value !== null;
  const remedy =
    toUserPath(path) === path ? '' : '. Register the class around it with functions encode and decode that omit it';
  return (
    (isObject ? findProblem(value as object) : undefined) ??
    `its type is ${isObject ? getTag(value) : typeof value}${remedy}`
  );
}

/** An ordinary array would allocate all elements as soon as a hostile record sets its length. */
const createEmptyArray = (): unknown[] => defaultParseOperations.createSparseArray(0) as unknown[];

function fillArray(array: unknown[], record: ValueRecord): void {
  // Converting an instance to a number would call its methods.
  if (typeof (record['length'] ?? 0) !== 'number') throw new TypeError('the length of an array is no number');
  Object.assign(array, record);
}

/** devalue would drop the named properties of an array, such as the `groups` of a match. They follow its indexes. */
function describeArrayWithFields(value: unknown): object | false {
  if (!Array.isArray(value)) return false;
  const lastKey = Object.keys(value).at(-1) ?? '0';
  const isIndex = /^(0|[1-9]\d*)$/.test(lastKey) && Number(lastKey) <= value.length;
  return !isIndex && Object.fromEntries([['length', value.length], ...Object.entries(value)]);
}
