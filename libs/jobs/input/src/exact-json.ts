import { LosslessNumber, isInteger, isLosslessNumber, isSafeNumber, parse, stringify } from 'lossless-json';
import { ArraySplitter } from './core/array-splitter.js';
import { findValue } from './core/json-text.js';

/**
 * Matches every text with a number that JavaScript cannot represent exactly. It also matches some other texts, which are then parsed
 * correctly but more slowly.
 */
const mayBeInexact = /(?:^|[:,[\s])-?(?:[\d.]{16}|[\d.]{1,15}[eE])/;

/**
 * Like `JSON.parse`, but keeps all digits. A number that JavaScript cannot represent exactly becomes an object. {@link formatExactJson}
 * writes this object as the original number.
 * @throws SyntaxError.
 */
export function parseExactJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  return mayBeInexact.test(text) ? parseDigits(text, value, toExactNumber) : value;
}

function parseDigits(text: string, value: unknown, parseNumber: (text: string) => unknown): unknown {
  try {
    return parse(text, null, { parseNumber, onDuplicateKey: ({ newValue }) => newValue });
  } catch (error) {
    // The exact parser is recursive, so it fails if a value is nested too deeply. In that case, the value from `JSON.parse` is used.
    if (error instanceof RangeError) return value;
    throw error;
  }
}

const toExactNumber = (text: string): unknown =>
  isSafeNumber(text) || String(Number(text)) === text ? Number(text) : new LosslessNumber(text);

/** Like `JSON.stringify`, but writes each number from {@link parseExactJson} with all its digits. */
export const formatExactJson = (value: unknown): string =>
  hasExactNumber(value) ? (stringify(value) ?? 'null') : JSON.stringify(value);

/** Returns whether the value contains a number that JavaScript cannot represent exactly. */
export function hasExactNumber(value: unknown): boolean {
  const pending = [value];
  while (pending.length > 0) {
    const next = pending.pop();
    if (typeof next !== 'object' || next === null) continue;
    if (isLosslessNumber(next)) return true;
    for (const part of Object.values(next)) pending.push(part);
  }
  return false;
}

/**
 * Converts a value from {@link parseExactJson} to one that any JavaScript code can use. An integer that JavaScript cannot represent exactly
 * becomes text. Any other number becomes the nearest number that JavaScript can represent.
 */
export function toPlainJson<T>(value: T): T {
  if (!hasExactNumber(value)) return value;
  return JSON.parse(JSON.stringify(value, (_, part: unknown) => (isLosslessNumber(part) ? toPlain(part) : part))) as T;
}

const toPlain = ({ value }: LosslessNumber): number | string =>
  isInteger(value) && value !== '-0' ? value : Number(value);

/**
 * Parses a value that a person has typed. Valid JSON becomes its value, and everything else is text. A number keeps its characters for
 * {@link formatExactJson}: Python gets `2.0` as a float, and a command gets `1.10` unchanged.
 */
export function parseTypedValue(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    // A hexadecimal ID such as 12e4567 is valid JSON, but no program can use it as a number.
    if (typeof value === 'number' && !Number.isFinite(value) && !isInteger(text)) return text;
    return /\d[.e]|\d{16}|-0/i.test(text) ? parseDigits(text, value, toTypedNumber) : value;
  } catch {
    return text;
  }
}

const toTypedNumber = (text: string): unknown =>
  String(Number(text)) === text ? Number(text) : new LosslessNumber(text);

/** The text of a JSON value. It is never parsed, so numbers keep all their digits. */
export class ExactText {
  constructor(readonly text: string) {}
}

/**
 * Replaces the parsed items of a submission with their original text, so that numbers keep all digits and strings keep their escapes.
 * `json` must be the valid JSON text of `value`.
 */
export function withExactItems(value: unknown, json: string): unknown {
  const items = findValue(json, ['input', 'items']);
  if (items === undefined || !items.startsWith('[')) return value;
  const lines = Buffer.from(new ArraySplitter().push(Buffer.from(items))).toString();
  const texts = lines.split('\n').slice(0, -1);
  const submission = value as { readonly input: object };
  return { ...submission, input: { ...submission.input, items: texts.map((text) => new ExactText(text)) } };
}

/** Parses the parameters of a submission again, so that their numbers keep the typed characters. `json` must be the valid JSON text of `value`. */
export function withTypedParams(value: unknown, json: string): unknown {
  const params = (value as { params?: unknown } | null)?.params ? findValue(json, ['params']) : undefined;
  return params?.startsWith('{') ? { ...(value as object), params: parseTypedValue(params) } : value;
}
