import { limits } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { ItemError } from './errors.js';
import { findClassName, hasCustomClass } from './pool/prototypes.js';
import { getTag } from './pool/records.js';

/** The kinds of objects whose content `JSON.stringify` drops or garbles without an error. */
const lossyKind =
  /^(?:(?:Weak)?(?:Map|Set)|Promise|RegExp|Error|Blob|File|DataView|\w*ArrayBuffer|\w+Array|\w*Generator|.* Iterator)$/;

export type AnyIterable<T> = Iterable<T> | AsyncIterable<T>;

/**
 * Converts a synchronous input at once, because the caller may then change it. Converts an asynchronous one while the result is read.
 * @throws TypeError if the input is not iterable; the errors of `convert`.
 */
export function convertItems<Converted>(
  items: AnyIterable<unknown>,
  convert: (item: unknown, index: number) => Converted,
  signal: AbortSignal,
): AnyIterable<Converted> {
  const input = Object(items) as object;
  if (Symbol.iterator in input) return Array.from(items as Iterable<unknown>, convert);
  if (!(Symbol.asyncIterator in input))
    throw new TypeError(`the items must be an array or another iterable, but their type is ${getTag(items)}`);
  return (async function* () {
    let index = 0;
    for await (const item of items) {
      signal.throwIfAborted();
      yield convert(item, index++);
    }
  })();
}

/** Returns an item as JSON. @throws ItemError if JSON cannot express it, or it is too large. */
export function toLine(item: unknown, index: number): string {
  try {
    const line = JSON.stringify(item) as string | undefined;
    if (line === undefined) throw new TypeError(`a value of the type ${typeof item} cannot be sent as JSON`);
    checkContent(item, 'item');
    // A character has at most three bytes, so most lines need not be encoded.
    if (line.length * 3 > limits.itemBytesMax && new TextEncoder().encode(line).length > limits.itemBytesMax)
      throw new RangeError(`an item can have at most ${limits.itemBytesMax} bytes as JSON`);
    return line;
  } catch (thrown) {
    throw new ItemError(index, {
      code: thrown instanceof RangeError ? 'INPUT_ITEM_TOO_LARGE' : 'INPUT_NOT_JSON',
      message: getErrorMessage(thrown),
    });
  }
}

/** @throws TypeError if JSON cannot express the `params`, the `metadata` or the `startAt` of a job. */
export function checkJsonOptions({
  params,
  metadata,
  startAt,
  ...others
}: {
  readonly delayMs?: unknown;
  readonly params?: unknown;
  readonly metadata?: unknown;
  readonly startAt?: unknown;
}): void {
  // JSON has null for such a number, and null resets an option.
  for (const [name, value] of Object.entries(others))
    if (Number.isNaN(value) || (name === 'delayMs' && value === Infinity))
      throw new TypeError(`${name} is ${String(value)}; check the value from which it was calculated`);
  // JSON has the ISO text of a valid date, and null for an invalid one.
  if (typeof startAt === 'object' && getTag(startAt) === 'Date' && Number.isNaN(Number(startAt)))
    throw new TypeError('startAt is an invalid Date; check the value from which it was created');
  for (const [name, value] of Object.entries({ params, metadata })) {
    try {
      JSON.stringify(value);
      checkContent(value, name);
    } catch (thrown) {
      throw new TypeError(`${name}: ${getErrorMessage(thrown)}`, { cause: thrown });
    }
  }
}

/** Checks a value without circular references. @throws TypeError if its JSON has lost a part of it. */
function checkContent(value: unknown, path: string): void {
  if (typeof value === 'number' && !Number.isFinite(value)) throw new TypeError(`${value} cannot be sent as JSON`);
  if (typeof value !== 'object' || value === null) return;
  // A Buffer has `toJSON`, but would arrive as an object without its methods and its length.
  if ('toJSON' in value && !ArrayBuffer.isView(value)) return;
  if (lossyKind.test(getTag(value)))
    throw new TypeError(
      `a value of the type ${getTag(value)} cannot be sent as JSON; convert it to an array, a plain object or a string`,
    );
  if (hasCustomClass(value))
    throw new TypeError(
      `${path} is an instance of ${findClassName(value) ?? 'a class'}, which JSON would turn into plain data; convert it yourself, give it a method toJSON, or use a pool with registerClass`,
    );
  const isArray = Array.isArray(value);
  for (const [key, element] of isArray ? value.entries() : Object.entries(value))
    checkContent(element, typeof element === 'object' ? path + (isArray ? `[${key}]` : `.${key}`) : path);
}
