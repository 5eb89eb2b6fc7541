import { Fault, type Submission, limits } from '@das/contracts';
import { formatExactJson, parseTypedValue } from '@das/input';

type Given = Extract<Submission['input'], { grid: unknown }>['grid'];

/** A name of a grid with its values. */
export interface Axis {
  readonly name: string;
  readonly count: number;
  /** Size of the longest value as JSON (bytes). */
  readonly bytes: number;
  readonly format: (index: number) => string;
}

/** A short request makes the node store every combination, so their number and their total size are limited. */
const gridLimits = { names: 64, items: 10_000_000, bytes: 2 ** 30 } as const;

const forms = 'NAME=A,B,C, or NAME=FROM:TO for the integers FROM to TO-1';

/** Checks a grid without creating its items. @throws Fault REQUEST_INVALID. */
export function parseGrid(given: Given): Axis[] {
  if (given.length === 0 || given.length > gridLimits.names)
    refuse(`the grid has ${given.length} names`, `1 to ${gridLimits.names} names`);
  const axes = given.map((axis) => (typeof axis === 'string' ? parseAxis(axis) : toAxis(axis.name, axis.values)));
  for (const [at, { name, count }] of axes.entries()) {
    if (!/^[^\s=]{1,100}$/.test(name))
      refuse(`${show(name)} is not a name`, `${forms}; a name has 1 to 100 characters and no spaces`);
    if (count < 1) refuse(`${name} has no values`, forms);
    if (axes.findIndex((other) => other.name === name) < at)
      refuse(`${name} is given twice`, `each name once, with all its values: ${name}=A,B,C`);
  }
  checkSize(axes);
  return axes;
}

function checkSize(axes: readonly Axis[]): void {
  const items = countItems(axes);
  const bytes = axes.reduce((sum, axis) => sum + Buffer.byteLength(JSON.stringify(axis.name)) + axis.bytes + 2, 1);
  if (bytes > limits.itemBytesMax) refuse(`an item has ${bytes} bytes`, `at most ${limits.itemBytesMax} bytes`);
  const max = Math.min(gridLimits.items, Math.floor(gridLimits.bytes / bytes));
  if (items > max)
    refuse(
      `there are ${items} ${describeGrid(axes)}`,
      `at most ${max} combinations; a range of integers can be larger`,
    );
}

function parseAxis(text: string): Axis {
  const [name = '', values] = text.split(/=(.*)/s);
  if (values === undefined) return refuse(`${show(text)} has no values`, forms);
  if (!/^-?[\d.]+(?::-?[\d.]*)+$/.test(values)) return toAxis(name, splitValues(name, values).map(parseTypedValue));
  const [from = NaN, to = NaN] = /^(-?\d{1,15}):(-?\d{1,15})$/.exec(values)?.slice(1).map(Number) ?? [];
  if (!(from < to))
    refuse(
      `${show(values)} is not a range`,
      'two integers FROM:TO with FROM < TO, a list A,B,C, or a text in double quotes',
    );
  const bytes = Math.max(String(from).length, String(to).length);
  return { name, count: to - from, bytes, format: (index) => String(from + index) };
}

/** Divides a list at its commas. A value that begins like a JSON string, array or object can contain commas. */
function splitValues(name: string, list: string): string[] {
  const values: string[] = [];
  let [value, depth, isQuoted, isJson] = ['', 0, false, false];
  for (const [token] of list.matchAll(/\\[^,]|./gs)) {
    if (token === ',' && depth <= 0 && !isQuoted) {
      values.push(value.trim());
      [value, depth, isJson] = ['', 0, false];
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

function toAxis(name: string, values: readonly unknown[]): Axis {
  const texts = values.map(formatExactJson);
  const bytes = texts.reduce((max, text) => Math.max(max, Buffer.byteLength(text)), 0);
  return { name, count: texts.length, bytes, format: (index) => texts[index] ?? '' };
}

const countItems = (axes: readonly Axis[]): number => axes.reduce((product, { count }) => product * count, 1);

/** Returns a text such as `combinations of alpha (3), seed (10)`. */
export const describeGrid = (axes: readonly Axis[]): string =>
  `combinations of ${axes.map(({ name, count }) => `${name} (${count})`).join(', ')}`;

/** Yields the JSON text of each combination. The last name changes fastest. */
export function* formatGridItems([axis, ...rest]: readonly Axis[], before = '{'): Generator<string, void> {
  if (axis === undefined) return;
  const start = `${before}${JSON.stringify(axis.name)}:`;
  for (let index = 0; index < axis.count; index += 1) {
    if (rest.length === 0) yield `${start}${axis.format(index)}}`;
    else yield* formatGridItems(rest, `${start}${axis.format(index)},`);
  }
}

const show = (text: string): string => JSON.stringify(text.slice(0, 100));

function refuse(reason: string, expected: string): never {
  throw new Fault('REQUEST_INVALID', `input.grid: ${reason}`, { field: 'input.grid', expected });
}
