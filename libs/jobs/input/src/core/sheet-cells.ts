/* The values of cells in an `.xlsx` file (ECMA-376, part 1, section 18). */

/** Maximum numbers of rows and columns of a sheet, and of characters in a cell. They are the limits of Excel. */
export const sheetLimits = { rows: 1_048_576, columns: 16_384, cellChars: 32_767 } as const;

/** How a number is shown. A number stands for a minimum number of digits, as in the format `00000` for postal codes. */
export type NumberStyle = 'date' | 'dateTime' | 'time' | 'duration' | number;

/** Returns the style of a number format. A built-in format has an ID, but no code. */
export function toNumberStyle(id: number, code: string | undefined): NumberStyle {
  if (code === undefined) return findBuiltInStyle(id);
  if (/^0+$/.test(code)) return code.length;
  if (/\[(?:h+|m+|s+)\]/i.test(code)) return 'duration';
  const letters = code.replaceAll(/"[^"]*"|[\\_*].|\[[^[\]]*\]|general|am\/pm/gi, '');
  const hasTime = /[hs]/i.test(letters);
  if (/[yd]/i.test(letters)) return hasTime ? 'dateTime' : 'date';
  if (hasTime) return 'time';
  return /m/i.test(letters) ? 'date' : 0;
}

function findBuiltInStyle(id: number): NumberStyle {
  if (id === 22) return 'dateTime';
  if (id === 46) return 'duration';
  if ([18, 19, 20, 21, 32, 33, 45, 47].includes(id)) return 'time';
  // The IDs from 27 are the dates of East Asian languages.
  return (id >= 14 && id <= 17) || (id >= 27 && id <= 36) || (id >= 50 && id <= 58) ? 'date' : 0;
}

const dayMs = 86_400_000;
/** The number of 1 January 1970 in the two date systems. */
const epochDay = 25_569;
const epochDay1904 = 24_107;
/** The first number after the year 9999. */
const endDay = 2_958_466;

/** Returns the text of a stored number. Dates and times get the form of ISO 8601, and a format never hides a part of the value. */
export function formatNumber(stored: string, style: NumberStyle, isFrom1904: boolean): string {
  const value = Number(stored);
  if (!Number.isFinite(value)) return stored;
  if (typeof style === 'number') {
    // Excel stores 1.1 as 1.1000000000000001.
    const text = /^-?\d+$/.test(stored) ? stored : String(value);
    return /^\d+$/.test(text) ? text.padStart(style, '0') : text;
  }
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
