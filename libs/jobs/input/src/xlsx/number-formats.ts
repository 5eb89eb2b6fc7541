/* Decides what the number of a cell means: an amount, a date, a time, or a code such as a postcode. */
import { type Token, format, getFormatFromId, isValidFormat, tokenize } from 'numfmt';
import { type TimeStyle, formatTime } from '../core/sheet-cells.js';

/** How a number is shown. A mask is the format of a code, such as `00000-0000`. */
export type NumberStyle = TimeStyle | 'amount' | { readonly mask: string };

/** A letter for each kind of token that shows the meaning of a format. `-` stands for any other, which is literal text. */
const letters: Partial<Record<Token['type'], string>> = {
  ...{ ZERO: '0', HASH: '#', QMARK: '?', GENERAL: 'g', POINT: '.', BREAK: ';', DATETIME: 't', DURATION: 'd' },
  ...{ GROUP: 'a', SCALE: 'a', PERCENT: 'a', EXP: 'a', SLASH: 'a', CURRENCY: 'a' },
};

/** Returns the style of a number format. A built-in format is given by its ID. */
export function toNumberStyle(given: number | string): NumberStyle {
  const code = typeof given === 'string' ? given : getFormatFromId(given);
  const tokens = tokenize(code);
  // Zeros after the seconds are their fraction.
  const shape = tokens
    .map(({ type }) => letters[type] ?? '-')
    .join('')
    .replaceAll(/([td])\.0+/g, '$1');
  // Next to digits, letters are a unit, as in `0.00 USD`.
  const [first = ''] = shape.split(';');
  if (/[td]/.test(first) && !/[0#?g]/.test(first)) return toTimeStyle(tokens);
  // A code has leading zeros, or text between its digits. In `# ##0`, this text only separates thousands.
  const isCode = !/[a.?]/.test(shape) && /0-*[0#]|#-+#(?![#-]*0)/.test(shape) && isValidFormat(code);
  return isCode ? { mask: code } : 'amount';
}

function toTimeStyle(tokens: readonly Token[]): TimeStyle {
  if (tokens.some(({ type }) => type === 'DURATION')) return 'duration';
  const has = (pattern: RegExp) => tokens.some(({ type, value }) => type === 'DATETIME' && pattern.test(value));
  if (!has(/^[hs]/i)) return 'date';
  return has(/^[yd]/i) ? 'dateTime' : 'time';
}

/** Returns the text of a stored number. A format never hides a part of the value, so a mask applies only if it shows all digits. */
export function formatNumber(stored: string, style: NumberStyle, isFrom1904: boolean): string {
  const value = Number(stored);
  if (!Number.isFinite(value)) return stored;
  if (typeof style === 'string' && style !== 'amount') return formatTime(value, style, isFrom1904);
  // Excel stores 1.1 as 1.1000000000000001.
  const text = /^-?\d+$/.test(stored) ? stored : String(value);
  if (style === 'amount' || !/^\d+$/.test(text)) return text;
  const shown = format(style.mask, value).trim();
  return shown.replaceAll(/\D/g, '').includes(text) ? shown : text;
}
