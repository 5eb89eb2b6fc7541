import { formatDecimal } from './core/json-text.js';

/** Values of a grid that are created on demand: a range, or a single value. */
export interface Sequence {
  readonly count: number;
  /** Size of the longest value as JSON (bytes). */
  readonly bytes: number;
  /** Returns the JSON text of a value. */
  readonly format: (index: number) => string;
}

const number = String.raw`-?(?:\d+(?:\.\d+)?|\.\d+)`;
const rangeLike = new RegExp(String.raw`^(?:${number}(?:(?::|\.\.)(?:${number})?){1,3}|[a-z]\.\.[a-z])$`, 'i');
const bound = /^-?\d{1,15}(?:\.\d{1,15})?$/;

/** Returns whether a text is probably meant as a range. {@link parseRange} checks it. */
export const looksLikeRange = (text: string): boolean => rangeLike.test(text);

/**
 * Parses `FROM:TO[:STEP]`, which excludes its end as in Python, or `FROM..TO[..STEP]`, which includes it as in bash. Returns undefined if
 * the range is empty or not valid. Fractions are calculated as integers, so that three steps of 0.1 are exactly 0.3.
 */
export function parseRange(text: string): Sequence | undefined {
  const isInclusive = text.includes('..');
  const parts = text.split(isInclusive ? '..' : ':');
  if (parts.length > 3 || !parts.every((part) => bound.test(part))) return undefined;
  const decimals = Math.max(...parts.map((part) => part.split('.')[1]?.length ?? 0));
  const ends = parts.slice(0, 2);
  const width = Math.max(...ends.map(({ length }) => length));
  const isPadded = ends.some((part) => /^-?0\d/.test(part));
  // 09:30 is probably a time of day.
  if (isPadded && (!isInclusive || decimals > 0)) return undefined;
  const [from = 0n, to = 0n, given = decimals > 0 ? 0n : 1n] = parts.map((part) => toScaled(part, decimals));
  const direction = to < from ? -1n : 1n;
  const step = isInclusive ? abs(given) * direction : given;
  if (step * direction <= 0n || (from === to && !isInclusive)) return undefined;
  const last = isInclusive ? to : to - direction;
  const format = (index: number): string => {
    const value = from + BigInt(index) * step;
    return isPadded ? formatPadded(value, width) : formatScaled(value, decimals);
  };
  return { count: Number((last - from) / step) + 1, bytes: width + decimals + 2, format };
}

const abs = (value: bigint): bigint => (value < 0n ? -value : value);

function toScaled(text: string, decimals: number): bigint {
  const [whole = '', fraction = ''] = text.split('.');
  return BigInt(whole + fraction.padEnd(decimals, '0'));
}

const formatScaled = (value: bigint, decimals: number): string =>
  formatDecimal(value, decimals).replace(/(\.\d(?:\d*[1-9])?)0+$/, '$1');

/** A number with leading zeros is a text. */
const formatPadded = (value: bigint, width: number): string =>
  value < 0n ? `"-${String(-value).padStart(width - 1, '0')}"` : `"${String(value).padStart(width, '0')}"`;
