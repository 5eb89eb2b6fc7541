/* Bounds the work of the users' `decode` functions for one value. */

/** Many instances with equal content share it in the text, so an honest value can be much larger than its text. */
const budgetMin = 2 ** 22;
const budgetPerByte = 16;

/**
 * The parts of an encoded value can be shared. So a short hostile text could pass one large part to `decode` millions of times, or an array
 * that has a huge length and no elements. The budget counts characters, bytes and elements, as often as `decode` gets them.
 */
export class DecodeBudget {
  readonly #sizes = new Map<object, number>();
  #left: number;

  /** `bytes` is the size of the encoded value. */
  constructor(bytes: number) {
    this.#left = Math.max(budgetMin, budgetPerByte * bytes);
  }

  /** @throws RangeError if the budget is used up. */
  spend(content: unknown): void {
    this.#left -= this.#measure(content);
    if (this.#left < 0) throw new RangeError('its instances repeat too much content; send it only once');
  }

  #measure(value: unknown): number {
    if (typeof value === 'string') return 1 + value.length;
    if (typeof value !== 'object' || value === null) return 1;
    if (ArrayBuffer.isView(value)) return 1 + value.byteLength;
    const known = this.#sizes.get(value);
    if (known !== undefined) return known;
    // A circular reference finds this size.
    this.#sizes.set(value, 1);
    const parts = value instanceof Map || value instanceof Set ? [...value.entries()].flat() : Object.values(value);
    const own = Array.isArray(value) ? value.length : 1;
    const size = parts.reduce((sum: number, part) => sum + this.#measure(part), own);
    this.#sizes.set(value, size);
    return size;
  }
}
