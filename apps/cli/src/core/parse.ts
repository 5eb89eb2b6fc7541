import { optionUnits } from '@das/contracts';
import { parseTypedValue } from '@das/input';
import { UsageError } from '@das/kernel';

export { UsageError };

/** Returns the error for a value that cannot be parsed. `what` completes the sentence "VALUE is not …". */
export const createValueError = (
  value: string,
  what: string,
  field: string,
  expected: string,
  hint?: string,
): UsageError => new UsageError(`${JSON.stringify(value)} is not ${what}`, { field, expected, hint });

/** Parses a range `A:B`, which contains the integers A to B-1, or `A..B`, which also contains B. @throws UsageError. */
export function parseRange(text: string): [number, number] {
  const match = /^(-?\d{1,15})(:|\.\.)(-?\d{1,15})$/.exec(text.trim());
  const [from, to] = [Number(match?.[1]), Number(match?.[3])];
  if (!match || from > to) {
    throw createValueError(
      text,
      'a range',
      '--range',
      'A:B with A <= B, for the integers A to B-1, e.g. 0:1000; A..B includes B',
    );
  }
  return [from, match[2] === ':' ? to : to + 1];
}

/** Parses a duration such as `30d`, and returns it in ms. @throws UsageError. */
export function parseDuration(text: string, field: string): number {
  const ms = optionUnits.duration.parse(text);
  if (typeof ms === 'number') return ms;
  throw createValueError(text, optionUnits.duration.noun, field, optionUnits.duration.expected);
}

/** Parses a whole number of at least `min`. @throws UsageError. */
export function parseInteger(text: string, field: string, min: number): number {
  const value = /^-?\d{1,15}$/.test(text.trim()) ? Number(text) : NaN;
  if (!(value >= min)) throw createValueError(text, 'valid', field, `a whole number of at least ${min}`);
  return value;
}

/** Parses `k=v` pairs. A value that is not valid JSON becomes a text. Numbers keep all their digits. @throws UsageError. */
export function parseParams(pairs: readonly string[]): Record<string, unknown> {
  const params: Record<string, unknown> = {};
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    if (at < 1) throw createValueError(pair, 'a parameter', '--param', 'name=value, or @FILE');
    params[pair.slice(0, at)] = parseTypedValue(pair.slice(at + 1));
  }
  return params;
}

/** Parses a file of parameters. @throws UsageError if the text is not a JSON object. */
export function parseParamsFile(text: string, file: string): Record<string, unknown> {
  const value = parseTypedValue(text);
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Record<string, unknown>;
  throw new UsageError(`${file} is not a JSON object`, {
    field: '--param',
    expected: 'one JSON object, e.g. {"url": "http://…"}',
  });
}
