/*
 * Converts the instances of registered classes to records and back. Jobs store these records, so later versions must read them (ADR 32).
 * Thrown errors are converted leniently, because a refusal would hide the actual failure.
 */
import { type Registration, findClassByName, findClassOf, isReplaced } from './classes.js';
import type { DecodeBudget } from './decode-budget.js';
import { createError, defineJson, describeError, isError } from './error-values.js';
import { findClassName, hasCustomClass } from './prototypes.js';
import { type ValueRecord, checkRecord, createRecordReviver, getTag, isPlainArray, prepareKey } from './records.js';

/** The content comes last, so that the rest is known when a circular reference needs the instance. */
type InstanceRecord =
  | { class: string; isError?: true; hidden?: string[]; $content: ValueRecord }
  | { class: string; isEncoded: true; $content: unknown };

/** Removes the step into a record from the path of a value, because the user's value does not have it. */
export const toUserPath = (path: string): string => path.replaceAll('.$content', '');

/** Returns why an object would not arrive as it is, with the remedies. Returns undefined if its class is no obstacle. */
export function findClassProblem(value: object): string | undefined {
  const registration = findClassOf(value);
  if (registration !== undefined) return findRegistrationProblem(value, registration);
  if (!hasCustomClass(value)) return undefined;
  const name = findClassName(value);
  if (name === undefined)
    return 'it inherits from an object that would be lost. Send a plain object with the properties that you need';
  return `it is an instance of the class ${name}, which is not registered. Send plain data instead, or call registerClass(${name}) in a file that both sides load. A class with private fields or from a library needs registerClass(${name}, { encode, decode })`;
}

function findRegistrationProblem(value: object, registration: Registration): string | undefined {
  const { name, encode } = registration;
  if (isReplaced(registration))
    return `another class was registered as ${name} after its own. Pass the option name to registerClass: different names for different classes, or the same name for the copies that a hot reload or a bundler makes of one class`;
  if (encode === undefined && Object.getOwnPropertySymbols(value).length > 0)
    return `this ${name} has a property whose key is a symbol. Use registerClass(${name}, { encode, decode })`;
  return undefined;
}

/** Returns the record of an instance of a registered class, or false for any other value. @throws the errors of `encode`. */
export function describeInstance(value: object): InstanceRecord | false {
  const registration = findClassOf(value);
  if (registration === undefined || isReplaced(registration)) return false;
  const { name, encode } = registration;
  if (encode !== undefined) return { class: name, isEncoded: true, $content: encode(value as never) };
  const own = Object.getOwnPropertyNames(value).map((key) => [key, Reflect.get(value, key)] as const);
  const $content = { ...describeError(value), ...Object.fromEntries(own) };
  const hidden = Object.keys($content).filter((key) => !Object.prototype.propertyIsEnumerable.call(value, key));
  return { class: name, ...(isError(value) && { isError: true }), ...(hidden.length > 0 && { hidden }), $content };
}

/** An unknown instance in a thrown error arrives as its JSON if it defines one, so that an exception filter sends the same response. */
export function describeByJson(value: object): { $content: unknown } | false {
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON !== 'function' || getTag(value) === 'Date' || !hasCustomClass(value)) return false;
  return { $content: toJSON.call(value) };
}

/** Returns a function that converts the records of {@link describeInstance} to instances. If it `isLenient`, it accepts unknown classes. */
export function createInstanceReviver(isLenient: boolean, budget: DecodeBudget): (record: unknown) => unknown {
  const used = new Set<unknown>();
  const restore = createRecordReviver(
    (record) => createInstance(record, isLenient),
    (instance, record) => fillInstance(instance, record, used),
  );
  return (given) => {
    const record = checkRecord(given);
    if (record['isEncoded'] !== true) return restore(record);
    try {
      return decodeInstance(record, budget);
    } catch (thrown) {
      if (isLenient) return record['fallback'] ?? record['$content'];
      throw thrown;
    }
  };
}

/** @throws TypeError if this program has not registered the class in the same way as the sender. */
function requireClass({ class: name, isEncoded }: ValueRecord): Registration {
  if (typeof name !== 'string') throw new TypeError('an instance has no class');
  const registration = findClassByName(name);
  if (registration === undefined)
    throw new TypeError(
      `it contains an instance of the class ${name.slice(0, 200)}, which the receiving process has not registered. Call registerClass for it in a file that both sides load. If the class was renamed, pass its old name as the option name`,
    );
  if ((isEncoded === true) !== (registration.decode !== undefined))
    throw new TypeError(
      `its sender has registered the class ${name} ${isEncoded === true ? 'with' : 'without'} encode and decode, unlike the receiving process. Register it in the same way on both sides`,
    );
  return registration;
}

function decodeInstance(record: ValueRecord, budget: DecodeBudget): unknown {
  const { name, decode } = requireClass(record);
  if (!Object.hasOwn(record, '$content'))
    throw new TypeError(
      `an instance of ${name} contains itself, which decode cannot restore. Omit that reference in encode, or register the class without encode and decode`,
    );
  return decode && budget.decode(record['$content'], decode);
}

function createInstance(record: ValueRecord, isLenient: boolean): object {
  const instance = record['isError'] === true ? createError('Error') : {};
  try {
    return Object.setPrototypeOf(instance, requireClass(record).prototype) as object;
  } catch (thrown) {
    if (isLenient) return instance;
    throw thrown;
  }
}

/** Defines the properties, because an assignment would call the setters of the class. */
function fillInstance(instance: object, record: ValueRecord, used: Set<unknown>): void {
  const { hidden, $content, $json } = record;
  if ('$json' in record && !('toJSON' in instance)) defineJson(instance, $json);
  if ($content === undefined) return;
  // With shared parts, a short hostile text could demand a lot of work.
  if (used.has($content) || used.has(hidden)) throw new TypeError('several instances have the same content');
  used.add($content).add(hidden ?? $content);
  // An iterator would visit each hole of a hostile array.
  const hiddenKeys = new Set(isPlainArray(hidden) ? Object.values(hidden) : []);
  for (const [key, value] of Object.entries(checkRecord($content))) {
    if (hidesMethod(instance, key)) throw new TypeError(`an instance has a property that would hide its method ${key}`);
    prepareKey(instance, key);
    Object.defineProperty(instance, key, {
      value,
      enumerable: !hiddenKeys.has(key),
      writable: true,
      configurable: true,
    });
  }
}

/** Without its `constructor` or its `toJSON`, a serializer would show the fields that the class excludes. */
const hidesMethod = (instance: object, key: string): boolean =>
  (key === 'constructor' || key === 'toJSON') && typeof Reflect.get(instance, key) === 'function';
