/* The values of cells in an `.xlsx` file (ECMA-376, part 1, section 18). */

/** Maximum numbers of rows and columns of a sheet, and of characters in a cell. They are the limits of Excel. */
export const sheetLimits = { rows: 1_048_576, columns: 16_384, cellChars: 32_767 } as const;

/** How a number that stands for a time is shown. */
export type TimeStyle = 'date' | 'dateTime' | 'time' | 'duration';

const dayMs = 86_400_000;
/** The number of 1 January 1970 in the two date systems. */
const epochDay = 25_569;
const epochDay1904 = 24_107;
/** The first number after the year 9999. */
const endDay = 2_958_466;

/** Returns a number of days in the form of ISO 8601. */
export function formatTime(value: number, style: TimeStyle, isFrom1904: boolean): string {
  if (value < 0 && style === 'duration') return `-${formatTime(-value, style, isFrom1904)}`;
  if (value < 0 || value >= endDay) return String(value);
  const ms = Math.round(value * dayMs);
  if (style === 'duration' || (style === 'time' && ms < dayMs))
    return `${String(Math.floor(ms / 3_600_000)).padStart(2, '0')}${formatIso(ms).slice(13)}`;
  // Excel counts 29 February 1900, which did not exist.
  const epoch = isFrom1904 ? epochDay1904 : epochDay - Number(value < 60);
  const text = formatIso(ms - epoch * dayMs);
  return style === 'date' ? text.replace(/T00:00:00$/, '') : text;
}

// eslint-disable-next-line no-restricted-globals -- This formats a given time, and reads no clock.
const formatIso = (epochMs: number): string => new Date(epochMs).toISOString().replace(/(?:\.000)?Z$/, '');

/** A cell that is no text. `stored` is the number in its file. */
export interface TypedCell {
  readonly type: 'boolean' | 'number' | Exclude<TimeStyle, 'time'>;
  readonly stored: string;
}

/** Returns the cell that is read as exactly this text, or undefined if only a cell with text is. */
export function toTypedCell(text: string): TypedCell | undefined {
  if (text === 'true' || text === 'false') return { type: 'boolean', stored: String(Number(text === 'true')) };
  if (/^-?\d/.test(text) && String(Number(text)) === text) return { type: 'number', stored: text };
  const [, sign, hours, rest] = /^(-?)(\d{2,7})(:\d\d:[\d.]+)$/.exec(text) ?? [];
  if (hours !== undefined) {
    const days = Number(hours) / 24 + parseIso(`1970-01-01T00${rest}`) / dayMs;
    return keepIfSame(text, 'duration', sign === '' ? days : -days);
  }
  if (!/^\d{4}-\d\d-\d\d/.test(text)) return undefined;
  const hasTime = text.includes('T');
  const days = parseIso(hasTime ? text : `${text}T00:00:00`) / dayMs + epochDay;
  return keepIfSame(text, hasTime ? 'dateTime' : 'date', days - Number(days < 61));
}

// eslint-disable-next-line no-restricted-globals -- This parses a given time, and reads no clock.
const parseIso = (text: string): number => Date.parse(`${text}Z`);

const keepIfSame = (text: string, type: Exclude<TimeStyle, 'time'>, days: number): TypedCell | undefined =>
  Number.isFinite(days) && formatTime(days, type, false) === text ? { type, stored: String(days) } : undefined;

/** Returns the name of a type of cells in the list of a job's column types. It differs from all types of Parquet. */
export const nameCellType = (type: TypedCell['type']): string => `cell(${type})`;

/** Returns the column of a reference such as `AB7`, counted from 0. */
export function parseColumn(reference: string): number {
  let column = 0;
  for (let at = 0; reference.charCodeAt(at) >= 65; at += 1) column = column * 26 + (reference.charCodeAt(at) & 31);
  return column - 1;
}

/** Returns the letters of a column that is counted from 0. */
export const formatColumn = (column: number): string =>
  (column < 26 ? '' : formatColumn(Math.floor(column / 26) - 1)) + String.fromCharCode(65 + (column % 26));

/** Replaces escapes such as `_x000D_`, which stand for the characters that XML cannot hold. */
export const unescapeCell = (text: string): string =>
  text.replaceAll(/_x([\dA-Fa-f]{4})_/g, (_, code: string) => String.fromCharCode(parseInt(code, 16)));

const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' };

/** Returns the XML of a text. */
export const escapeCell = (text: string): string =>
  text.replaceAll(
    /[&<>\ufffe\uffff\p{Surrogate}]|[^\t\n -\u{10ffff}]|_(?=x[\dA-Fa-f]{4})/gu,
    (char) => entities[char] ?? `_x${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}_`,
  );
