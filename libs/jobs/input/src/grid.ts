import { getJsonType } from './core/json-text.js';
import { formatExactJson, parseTypedValue } from './exact-json.js';
import { type Sequence, looksLikeRange, parseRange } from './grid-range.js';
import { InputError } from './input-error.js';

/** The names of a grid with their values, each as `NAME=VALUES` or as an object. */
export type Grid = readonly (string | { readonly name: string; readonly values: readonly unknown[] })[];

/** A name of a grid with its values. */
export interface Axis {
  readonly name: string;
  readonly count: number;
  /** Size of the longest value as JSON (bytes). */
  readonly bytes: number;
  readonly sequences: readonly Sequence[];
}

/** A short request makes the node store every combination, so their number and their total size are limited. */
const gridLimits = { names: 64, items: 10_000_000, bytes: 2 ** 30 } as const;

/** Maximum number of values of a name that a description lists completely, and of characters of each. */
const shownMax = { values: 8, chars: 40 } as const;

/** Maximum number of values of a name that are compared with each other. */
const comparedMax = 10_000;

const forms = 'NAME=A,B,C, or a range such as NAME=1..3';

/** Checks a grid without creating its items. With `keepsText`, a command must get each value as it was typed. @throws InputError. */
export function parseGrid(given: Grid, keepsText: boolean, itemBytesMax: number): Axis[] {
  if (given.length === 0 || given.length > gridLimits.names)
    refuse(`the grid has ${given.length} names`, `1 to ${gridLimits.names} names`);
  const axes = given.map((axis) =>
    typeof axis === 'string' ? parseAxis(axis, keepsText) : toAxis(axis.name, axis.values.map(toSingle)),
  );
  for (const [at, { name, count }] of axes.entries()) {
    if (!/^[^\s=]{1,100}$/.test(name))
      refuse(`${show(name)} is not a name`, `${forms}; a name has 1 to 100 characters and no spaces`);
    if (count < 1) refuse(`${name} has no values`, forms);
    if (axes.findIndex((other) => other.name === name) < at)
      refuse(`${name} is given twice`, `each name once, with all its values: ${name}=A,B,C`);
  }
  checkSize(axes, itemBytesMax);
  return axes;
}

function checkSize(axes: readonly Axis[], itemBytesMax: number): void {
  const items = countItems(axes);
  const bytes = axes.reduce((sum, axis) => sum + Buffer.byteLength(JSON.stringify(axis.name)) + axis.bytes + 2, 1);
  if (bytes > itemBytesMax) refuse(`an item has ${bytes} bytes`, `at most ${itemBytesMax} bytes`);
  const max = Math.min(gridLimits.items, Math.floor(gridLimits.bytes / bytes));
  if (items > max)
    refuse(
      `there are ${items} ${describeGrid(axes)}`,
      `at most ${max} combinations; a range of integers can be larger`,
    );
}

/** Parses `NAME=VALUES`. The values have one type: if one of them is a text, all are. Null fits every type. */
function parseAxis(text: string, keepsText: boolean): Axis {
  const [name = '', list] = text.split(/=(.*)/s);
  if (list === undefined) return refuse(`${show(text)} has no values`, forms);
  const values = splitValues(name, list).map((typed) => {
    const sequence = parseValue(typed, keepsText);
    return { typed, sequence, type: getJsonType(sequence.format(0)) };
  });
  const types = new Set(values.map(({ type }) => type).filter((type) => type !== 'null'));
  if (types.size > 1 && !types.has('string'))
    refuse(
      `the values of ${name} have different types (${[...types].join(', ')})`,
      'values of one type; for other items, use --input with JSON lines',
    );
  const parsed = toAxis(
    name,
    values.map(({ sequence }) => sequence),
  );
  const isText = types.has('string') || (types.has('number') && mergesAsNumbers(parsed, keepsText));
  const sequences = values.map(({ typed, sequence, type }) =>
    isText && type !== 'string' && type !== 'null' ? toText(typed, sequence) : sequence,
  );
  return toAxis(name, sequences);
}

/** Returns whether two different texts are the same number, as the versions 3.1 and 3.10 are. */
function mergesAsNumbers(axis: Axis, keepsText: boolean): boolean {
  const texts = new Map<number, string>();
  let count = 0;
  for (const json of formatValues(axis)) {
    if ((count += 1) > comparedMax) break;
    const value = Number(json);
    // Long integers keep their digits, and a script may need both the integer 1 and the fraction 1.0.
    if (/^-?\d+$/.test(json) && !(keepsText && Number.isSafeInteger(value))) continue;
    if ((texts.get(value) ?? json) !== json) return true;
    texts.set(value, json);
  }
  return false;
}

function parseValue(typed: string, keepsText: boolean): Sequence {
  if (looksLikeRange(typed))
    return (
      parseRange(typed) ??
      refuse(
        `${show(typed)} is not a range`,
        `1..3 with its end, 0:3 without its end, a step as in 0:1:0.25, or a text such as '"16:9"'`,
      )
    );
  // A command would get null as an empty text.
  if (keepsText) return toSingle(parseTypedValue(typed) ?? typed);
  return toSingle(parseTypedValue(/^-?\.\d+$/.test(typed) ? typed.replace('.', '0.') : typed));
}

function toSingle(value: unknown): Sequence {
  const json = formatExactJson(value);
  return { count: 1, bytes: Buffer.byteLength(json), format: () => json };
}

const toText = (typed: string, { count, bytes, format }: Sequence): Sequence =>
  looksLikeRange(typed) ? { count, bytes: bytes + 2, format: (index) => `"${format(index)}"` } : toSingle(typed);

/** Divides a list at its commas. A value that begins like a JSON string, array or object can contain commas. */
function splitValues(name: string, list: string): string[] {
  const values: string[] = [];
  let value = '';
  let depth = 0;
  let isQuoted = false;
  let isJson = false;
  for (const [token] of list.matchAll(/\\[^,]|./gs)) {
    if (token === ',' && depth <= 0 && !isQuoted) {
      values.push(value.trim());
      value = '';
      depth = 0;
      isJson = false;
      continue;
    }
    if (value === '' && token === ' ') continue;
    if (value === '') isJson = '"[{'.includes(token);
    value += token;
    if (isJson && token === '"') isQuoted = !isQuoted;
    else if (isJson && !isQuoted) depth += Number('[{'.includes(token)) - Number(']}'.includes(token));
  }
  values.push(value.trim());
  if (depth > 0 || isQuoted) refuse(`a quote or bracket in the values of ${name} is not closed`, forms);
  if (values.includes('')) refuse(`${name} has an empty value`, `${forms}; an empty text is ""`);
  return values;
}

const toAxis = (name: string, sequences: readonly Sequence[]): Axis => ({
  name,
  sequences,
  count: sequences.reduce((sum, { count }) => sum + count, 0),
  bytes: sequences.reduce((max, { bytes }) => Math.max(max, bytes), 0),
});

function* formatValues({ sequences }: Axis): Generator<string, void> {
  for (const { count, format } of sequences) for (let index = 0; index < count; index += 1) yield format(index);
}

const countItems = (axes: readonly Axis[]): number => axes.reduce((product, { count }) => product * count, 1);

/** Returns a text such as `combinations of alpha (0.1, 1), seed (10 values: 0, 1, 2, …, 9)`. */
export const describeGrid = (axes: readonly Axis[]): string =>
  `combinations of ${axes.map((axis) => `${axis.name} (${describeValues(axis)})`).join(', ')}`;

function describeValues(axis: Axis): string {
  const shorten = (json = ''): string => (json.length > shownMax.chars ? `${json.slice(0, shownMax.chars)}…` : json);
  if (axis.count <= shownMax.values) return Array.from(formatValues(axis), shorten).join(', ');
  const [first, second, third] = formatValues(axis);
  const last = axis.sequences.at(-1);
  return `${axis.count} values: ${[first, second, third, '…', last?.format(last.count - 1)].map(shorten).join(', ')}`;
}

/** Yields the JSON text of each combination. The last name changes fastest. */
export function* formatGridItems([axis, ...rest]: readonly Axis[], before = '{'): Generator<string, void> {
  if (axis === undefined) return;
  const start = `${before}${JSON.stringify(axis.name)}:`;
  for (const value of formatValues(axis)) {
    if (rest.length === 0) yield `${start}${value}}`;
    else yield* formatGridItems(rest, `${start}${value},`);
  }
}

const show = (text: string): string => JSON.stringify(text.slice(0, 100));

function refuse(reason: string, expected: string): never {
  throw new InputError(reason, { expected });
}
