/*
 * The records of thrown errors. Such an error is never refused, so a field that cannot be sent is replaced. The rest of its record stays as
 * it is, because its class, its `encode` and its `toJSON` decide which fields others see.
 */
import { describeError, isError, toBareError } from './error-values.js';
import { describeInstance } from './instances.js';
import { hasCustomClass } from './prototypes.js';
import { type ValueRecord, getTag } from './records.js';

/** Returns what travels for the field of an error. `path` names the field in a message. */
export type FieldFilter = (field: unknown, path: string) => unknown;

/** Returns the record of an error whose class is lost, or false for any other value. */
export function describeThrownError(value: object, filter: FieldFilter): ValueRecord | false {
  const record = describeError(value);
  return record && { ...filterFields(record, filter), ...describeJson(value, filter) };
}

/** Like {@link describeInstance}. Adds what a receiver needs that has not registered the class. */
export function describeThrownInstance(value: object, filter: FieldFilter): object | false {
  const record = describeInstance(value);
  if (!record) return false;
  const { $content, ...head } = record;
  if (!isError(value)) return 'isEncoded' in head ? record : { ...head, ...describeJson(value, filter), $content };
  if ('isEncoded' in head) return { ...head, fallback: toBareError(value), $content: filterResult($content, filter) };
  return { ...head, ...describeJson(value, filter), $content: filterFields($content as ValueRecord, filter) };
}

/** The function `toJSON` may hide fields from a response, so its result travels too. */
function describeJson(value: object, filter: FieldFilter): { $json?: unknown } {
  const toJSON: unknown = Reflect.get(value, 'toJSON');
  return typeof toJSON === 'function' ? { $json: filterResult(toJSON.call(value), filter) } : {};
}

/** Filters the result of `encode` or `toJSON`, if that is a plain object. */
function filterResult(result: unknown, filter: FieldFilter): unknown {
  const isPlain = getTag(result) === 'Object' && !hasCustomClass(result as object) && !('toJSON' in (result as object));
  return isPlain ? filterFields(result as ValueRecord, filter) : result;
}

/** A replaced `toJSON` would hide the function that the receiver defines. */
function filterFields(record: ValueRecord, filter: FieldFilter): ValueRecord {
  const fields = Object.entries(record).filter(([key]) => key !== '__proto__' && key !== 'toJSON');
  return Object.fromEntries(fields.map(([key, field]) => [key, filter(field, `error.${key}`)]));
}
