/**
 * Rules for the keys of `reduce`: their canonical JSON, their order, and their bucket (the group of keys that one part reduces). The Python
 * worker has the same rules. src/testing/golden-keys.ts contains the expected values for both.
 */
import { crc32 } from 'node:zlib';

/**
 * From this value on, the canonical text of a whole number has an exponent, like a float in Python. Smaller whole numbers are written as
 * integers.
 * From 2^53 on, the last digits can differ from Python: 2^60 is 1152921504606847000 here, and 1152921504606846976 in Python. This is
 * harmless, because all workers of a job use the same language.
 * Do not write the digits of Python here. `decodeLines` would find too many digits for a JavaScript number, and would pass the key to
 * `reduce` as a string.
 */
const exactWhole = 2 ** 63;
const smallest = 1e-4;

/** Returns the canonical JSON of a key, which is the same in all languages. @throws TypeError if the value cannot be a key. */
export function canonical(key) {
  if (key === null || typeof key === 'boolean') return String(key);
  if (typeof key === 'string') return JSON.stringify(key);
  if (typeof key === 'number') return canonicalNumber(key);
  if (Array.isArray(key)) return `[${key.map(canonical).join(',')}]`;
  throw new TypeError(`a key must be null, a boolean, number, string, or an array of these; received a ${kindOf(key)}`);
}

export function kindOf(value) {
  if (value === null || typeof value !== 'object') return value === null ? 'null' : typeof value;
  return value.constructor?.name ?? 'object';
}

function canonicalNumber(key) {
  if (!Number.isFinite(key)) throw new TypeError('a key cannot be NaN or Infinity');
  const size = Math.abs(key);
  if (size >= exactWhole) return key.toExponential();
  if (size === 0 || size >= smallest) return JSON.stringify(key);
  return key.toExponential().replace(/e-(\d)$/, 'e-0$1');
}

export const bucketOf = (text, buckets) => crc32(text) % buckets;

const rank = (key) => {
  if (key === null) return 0;
  if (Array.isArray(key)) return 4;
  return { boolean: 1, number: 2, string: 3 }[typeof key];
};

/** Compares two keys: null < boolean < number < string (by code point) < array. */
export function compare(a, b) {
  const ranks = rank(a) - rank(b);
  if (ranks !== 0 || a === null) return ranks;
  if (typeof a === 'string') return compareText(a, b);
  if (!Array.isArray(a)) return a - b;
  for (let i = 0; i < a.length && i < b.length; i += 1) {
    const order = compare(a[i], b[i]);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

/**
 * Compares two strings by code point. The operator `<` compares UTF-16 units, and so sorts characters beyond U+FFFF before some lower ones.
 */
function compareText(a, b) {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i += 1) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x === y) continue;
    if (x >= 0xd800 && y >= 0xd800) return a.codePointAt(i) - b.codePointAt(i);
    return x - y;
  }
  return a.length - b.length;
}
