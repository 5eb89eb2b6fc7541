/* Sets of item numbers, as lists of ranges. */
import { z } from 'zod';
import { count } from './ids.js';

/** Maximum length of a list of ranges. Such a list stays below the size limit of a specification. */
const rangesMax = 10_000;

export const rangesSchema = z
  .array(z.strictObject({ from: count('first item'), to: count('end of the range (exclusive)') }))
  .max(rangesMax)
  .readonly();
export type Ranges = z.infer<typeof rangesSchema>;

/** Returns ascending ranges that do not touch each other. If there would be more than `max`, the last one covers all further ones. */
export function mergeRanges(ranges: Ranges, max = rangesMax): Ranges {
  const merged: { from: number; to: number }[] = [];
  for (const { from, to } of ranges.toSorted((one, other) => one.from - other.from)) {
    const last = merged.at(-1);
    if (last !== undefined && (from <= last.to || merged.length === max)) last.to = Math.max(last.to, to);
    else merged.push({ from, to });
  }
  return merged;
}

/** Like {@link mergeRanges}, for single items. */
export const toItemRanges = (items: Iterable<number>): Ranges =>
  mergeRanges(Array.from(items, (item) => ({ from: item, to: item + 1 })));

/** Returns the items of a range that are in none of the others. */
export function subtractRanges(range: Ranges[number], others: Ranges): Ranges[number][] {
  const rest: Ranges[number][] = [];
  let { from } = range;
  for (const other of mergeRanges([...others, { from: range.to, to: Infinity }], Infinity)) {
    if (from < other.from) rest.push({ from, to: other.from });
    from = Math.max(from, other.to);
  }
  return rest;
}

export const includesItem = (ranges: Ranges, item: number): boolean =>
  ranges.some(({ from, to }) => item >= from && item < to);

/** Yields each item from `start` to below `end` that is in one of the ranges, once and in order. */
export function* listRangeItems(ranges: Ranges, end: number, start = 0): Generator<number, void> {
  for (const { from, to } of mergeRanges(ranges, Infinity))
    for (let item = Math.max(start, from); item < Math.min(to, end); item++) yield item;
}

/** Maximum number of ranges in a message. */
const shownRangesMax = 50;

/** Returns a text such as `5-40, 43`. It counts from 1, and its ranges include both ends. */
export const formatRanges = (ranges: Ranges): string =>
  mergeRanges(ranges, shownRangesMax)
    .map(({ from, to }) => (to - from === 1 ? `${to}` : `${from + 1}-${to}`))
    .join(', ');
