import { UsageError } from './errors.js';

/** Returns the error for a value that cannot be parsed. `what` completes the sentence "VALUE is not …". */
export const createValueError = (
  value: string,
  what: string,
  field: string,
  expected: string,
  hint?: string,
): UsageError => new UsageError(`${JSON.stringify(value)} is not ${what}`, { field, expected, hint });

/** Parses a whole number of at least `min`. @throws UsageError. */
export function parseInteger(text: string, field: string, min: number): number {
  const value = /^-?\d{1,15}$/.test(text.trim()) ? Number(text) : NaN;
  if (!(value >= min)) throw createValueError(text, 'valid', field, `a whole number of at least ${min}`);
  return value;
}
