/* Bounds the work of the users' `decode` functions for one value. */
import { getTag } from './records.js';

/** Many instances with equal content share it in the text, so an honest value can be much larger than its text. */
const budgetMin = 2 ** 22;
const budgetPerByte = 16;

/**
 * The parts of an encoded value can be shared. So a short hostile text could pass one large part to `decode` millions of times, or an array
 * that has a huge length and no elements. The budget counts characters, bytes and elements, as often as `decode` gets them. Each part is
 * paid for when it is visited, so the budget bounds the counting too.
 */
export class DecodeBudget {
  /** An instance counts as much as its content, which it may keep in private fields. */
  readonly #decoded = new Map<unknown, number>();
  #left: number;

  /** `bytes` is the size of the encoded value. */
  constructor(bytes: number) {
    this.#left = Math.max(budgetMin, budgetPerByte * bytes);
  }

  /** Pays for the content, and returns the result of `decode`. @throws RangeError if the budget is used up; the errors of `decode`. */
  decode(content: unknown, decode: (content: never) => unknown): unknown {
    const before = this.#left;
    // A part of a circle can still grow, so its size holds only for this call.
    this.#visit(content, new Map());
    const instance = decode(content as never);
    this.#decoded.set(instance, before - this.#left);
    return instance;
  }

  #visit(value: unknown, sizes: Map<object, number>): void {
    const before = this.#left;
    this.#spend(1);
    if (typeof value !== 'object' || value === null) return this.#spend(measurePrimitive(value));
    const known = this.#decoded.get(value) ?? sizes.get(value);
    if (known !== undefined) return this.#spend(known - 1);
    // A circular reference finds this size.
    sizes.set(value, 1);
    const size = measureLeaf(value);
    this.#spend(size ?? (Array.isArray(value) ? value.length : 0));
    if (size === undefined) for (const part of listParts(value)) this.#visit(part, sizes);
    sizes.set(value, before - this.#left);
  }

  #spend(size: number): void {
    this.#left -= size;
    if (this.#left < 0)
      throw new RangeError(
        'its instances repeat too much content, or nest it too deeply; send a large part outside of them',
      );
  }
}

function measurePrimitive(value: unknown): number {
  if (typeof value === 'bigint') return value.toString(16).length;
  return typeof value === 'string' ? value.length : 0;
}

/** Returns the size of an object whose content is a text, a number or bytes. Returns undefined for any other object. */
function measureLeaf(value: object): number | undefined {
  const tag = getTag(value);
  if (ArrayBuffer.isView(value) || tag === 'ArrayBuffer') return (value as ArrayBuffer).byteLength;
  if (tag === 'String' || tag === 'BigInt') return measurePrimitive(value.valueOf());
  return ['URL', 'URLSearchParams', 'RegExp'].includes(tag) ? (value as URL).toString().length : undefined;
}

/** The properties that are not enumerable count too, such as the message of an error. */
function listParts(value: object): unknown[] {
  // An index is no text that a hostile value could repeat, unlike the name of a field.
  if (Array.isArray(value))
    return [...Object.values<unknown>(value), ...Object.keys(value).filter((key) => !/^\d{1,10}$/.test(key))];
  if (value instanceof Set) return [...value];
  if (value instanceof Map) return [...value].flat();
  return Object.getOwnPropertyNames(value).flatMap((key): unknown[] => [key, Reflect.get(value, key)]);
}
