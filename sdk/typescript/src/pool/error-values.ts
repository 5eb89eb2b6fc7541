/* An error keeps its name, its message, its stack, its cause and its own fields. instances.ts converts the errors of registered classes. */
import { Fail } from '../fail.js';
import { type ValueRecord, createRecordReviver, getTag } from './records.js';

const builtInClasses = [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];
/** The properties of an error that are not enumerable. `errors` belongs to `AggregateError`. */
const hiddenKeys = new Set(['name', 'message', 'stack', 'cause', 'errors']);

export const isError = (value: unknown): value is Error =>
  typeof value === 'object' && (value instanceof Error || ['Error', 'DOMException'].includes(getTag(value)));

/** Returns the record of an error, or false for any other value. The name comes first, because it selects the class. */
export function describeError(value: unknown): ValueRecord | false {
  if (!isError(value)) return false;
  const hidden = [...hiddenKeys].filter((key) => key in value).map((key) => [key, value[key as keyof Error]]);
  return Object.fromEntries([...hidden, ...Object.entries(value)]) as ValueRecord;
}

/** Like {@link describeError}, for a thrown error whose class is lost. Its `toJSON` may hide fields from a response, so that result travels too. */
export function describeThrownError(value: unknown): ValueRecord | false {
  const record = describeError(value);
  const toJSON: unknown = record && Reflect.get(value as object, 'toJSON');
  return record && typeof toJSON === 'function' ? { ...record, $json: toJSON.call(value) } : record;
}

/** Creates an error of the built-in class with this name, or else a plain `Error`. */
export function createError(name: unknown): Error {
  if (name === 'AggregateError') return new AggregateError([]);
  if (name === 'Fail') return new Fail();
  return new (builtInClasses.find((known) => known.name === name) ?? Error)();
}

/** Returns a function that converts the records of {@link describeError} to errors. */
export const createErrorReviver = (): ((record: unknown) => Error) =>
  createRecordReviver(({ name }) => createError(name), fillError);

function fillError(error: Error, record: ValueRecord): void {
  const { $json, ...fields } = record;
  if ('$json' in record)
    Object.defineProperty(error, 'toJSON', { value: () => $json, writable: true, configurable: true });
  for (const [key, value] of Object.entries(fields))
    Object.defineProperty(error, key, { value, enumerable: !hiddenKeys.has(key), writable: true, configurable: true });
}
