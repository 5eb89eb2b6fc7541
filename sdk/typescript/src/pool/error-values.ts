/* An error keeps its name, its message, its stack, its cause and its own fields. instances.ts converts the errors of registered classes. */
import { Fail } from '../fail.js';
import { Retry } from '../retry.js';
import { type ValueRecord, createRecordReviver, getTag, prepareKey } from './records.js';

const builtInClasses = [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];
/** The properties of an error that are not enumerable. `errors` belongs to `AggregateError`. */
const commonKeys = ['name', 'message', 'stack', 'cause', 'errors'];
const listHiddenKeys = (name: unknown): string[] =>
  name === 'SuppressedError' ? [...commonKeys, 'error', 'suppressed'] : commonKeys;

export const isError = (value: unknown): value is Error =>
  typeof value === 'object' && (value instanceof Error || ['Error', 'DOMException'].includes(getTag(value)));

/** Returns the record of an error, or false for any other value. The name comes first, because it selects the class. */
export function describeError(value: unknown): ValueRecord | false {
  if (!isError(value)) return false;
  const hidden = listHiddenKeys(value.name)
    .filter((key) => key in value)
    .map((key) => [key, value[key as keyof Error]]);
  return Object.fromEntries([...hidden, ...Object.entries(value)]) as ValueRecord;
}

/**
 * Returns the texts of a thrown value, for a message. A worker chooses that value, so no object is converted to a string: that would call
 * its methods, and a few arrays that share their elements can give gigabytes.
 */
export function readThrown(thrown: unknown): { name: string; message: string; stack: string | undefined } {
  if (!isError(thrown))
    return { name: 'thrown', message: toText(thrown) ?? 'a value that is no error', stack: undefined };
  const message = toText(thrown.message) ?? 'a message that is no text';
  return { name: toText(thrown.name) ?? 'Error', message, stack: toText(thrown.stack) };
}

const toText = (value: unknown): string | undefined =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : undefined;

/** Returns a copy that has only the name, the message and the stack. */
export function toBareError(error: Error): Error {
  const texts = readThrown(error);
  return Object.assign(createError(texts.name), texts);
}

/**
 * Creates an error of the built-in class with this name, or else a plain `Error`. It has no stack, because V8 would write that at its first
 * use, and convert the name and the message to strings for it.
 */
export const createError = (name: unknown): Error => Object.assign(constructError(name), { stack: undefined });

function constructError(name: unknown): Error {
  if (name === 'AggregateError') return new AggregateError([]);
  if (name === 'SuppressedError') return new SuppressedError(undefined, undefined);
  if (name === 'Fail') return new Fail();
  if (name === 'Retry') return new Retry();
  return new (builtInClasses.find((known) => known.name === name) ?? Error)();
}

/** Returns a function that converts the records of {@link describeError} to errors. */
export const createErrorReviver = (): ((record: unknown) => Error) =>
  createRecordReviver(({ name }) => createError(name), fillError);

/** Gives an error whose class is lost the result of its function `toJSON`. */
export function defineJson(error: object, json: unknown): void {
  Object.defineProperty(error, 'toJSON', { value: () => json, writable: true, configurable: true });
}

function fillError(error: Error, record: ValueRecord): void {
  const { $json, ...fields } = record;
  if ('$json' in record) defineJson(error, $json);
  const hiddenKeys = listHiddenKeys(fields['name']);
  for (const [key, value] of Object.entries(fields)) {
    prepareKey(error, key);
    Object.defineProperty(error, key, {
      value,
      enumerable: !hiddenKeys.includes(key),
      writable: true,
      configurable: true,
    });
  }
}
