import { toUnpackedName } from './compression.js';
import { looksLikeTable, looksLikeTitledTable } from './csv-head.js';

/**
 * How a file is divided into items:
 * - `json`: each element of one JSON array is an item
 * - `ndjson`: each line is a JSON value
 * - `csv`: each row is an item; all its values are text
 * - `lines`: each line is a text
 *
 * If an input fits several formats, the first one in this list is used.
 */
export const inputFormats = ['json', 'ndjson', 'csv', 'lines'] as const;
export type InputFormat = (typeof inputFormats)[number];

/** The beginning of a file. */
export interface FileHead {
  readonly name: string;
  readonly head: string;
  /** True if `head` is the complete text. */
  readonly isWhole: boolean;
  /** True for an `.xlsx` file. It is no text, so `head` is empty. */
  readonly isWorkbook?: boolean;
}

/** The input has no clear list of items. `hint` says how the user can get one. */
export interface Refusal {
  readonly refused: string;
  readonly hint: string;
}

/**
 * Matches the beginning of a JSON array, whose first element may be incomplete. The pattern is strict, because a line of a log can also
 * begin with `[`.
 */
const arrayStart = /^\[\s*($|[[{"\]]|(-?\d+(\.\d+)?(e[+-]?\d+)?|true|false|null)\s*(,|$))/i;

/**
 * Returns the formats that fit the name and the beginning of a file. The first rule that matches decides. No format fits a single JSON
 * object on several lines, because it is not clear what its items are.
 */
export function detectFormats(file: FileHead): InputFormat[] {
  const name = toUnpackedName(file.name);
  if (file.isWorkbook === true || /\.(csv|tsv)$/i.test(name)) return ['csv'];
  if (/\.(ndjson|jsonl)$/i.test(name)) return ['ndjson'];
  const lines = listLines(file);
  const first = lines[0]?.trim();
  if (first === undefined) return [detectLongLine(file.head)];
  if (arrayStart.test(first) && !isJson(first)) return ['json'];
  if (arrayStart.test(first) && file.isWhole && lines.length === 1)
    return /\.json$/i.test(name) ? ['json'] : ['json', 'ndjson'];
  // If the first line is a JSON object, the format is NDJSON, even if a later line is damaged. That line is then reported as an error.
  if (first.startsWith('{')) return isJson(first) ? ['ndjson'] : [];
  if (lines.every(isJson)) return lines.some(changesAsNumber) ? ['lines'] : ['ndjson', 'lines'];
  const rows = listLines({ ...file, head: joinQuotedLines(file.head) });
  return [lines, rows].some((one) => looksLikeTable(one) || looksLikeTitledTable(one)) ? ['csv', 'lines'] : ['lines'];
}

/** A spreadsheet saves a cell with a line break in quotes. Replaces these breaks, so that each line is a row. */
const joinQuotedLines = (head: string): string =>
  head.replaceAll(/(?<![^\t,;\r\n])"(?:[^"]|"")*"(?![^\t,;\r\n])/g, (cell) => cell.replaceAll(/[\r\n]/g, ' '));

/** Returns whether a line is a number that a script would get with other characters, such as `1.10` or `12e4`. Integers keep all digits. */
export function changesAsNumber(line: string): boolean {
  const text = line.trim();
  return /^(-?\d+[.e]|-0$)/i.test(text) && String(Number(text)) !== text;
}

/** Returns the number that prevents the files from being read as JSON lines. Returns undefined if they also contain other text. */
export function findChangingNumber(files: readonly FileHead[]): string | undefined {
  const lines = files.flatMap(listLines);
  return lines.every(isJson) ? lines.find(changesAsNumber)?.trim() : undefined;
}

/** Returns whether the lines end in CR alone, as on old Macs. Next to LF, a CR belongs to its line, as in a progress bar. */
export const hasReturnsOnly = ({ head, isWhole }: FileHead): boolean =>
  !head.includes('\n') && (isWhole ? head : head.slice(0, -1)).includes('\r');

/** Returns the lines that are not blank, without an incomplete last line. */
export function listLines(file: FileHead): string[] {
  const all = file.head.split(hasReturnsOnly(file) ? '\r' : '\n');
  return (file.isWhole ? all : all.slice(0, -1))
    .map((line) => line.replace(/\r$/, ''))
    .filter((line) => line.trim() !== '');
}

/** Detects the format if `head` contains no complete line with text. */
function detectLongLine(head: string): InputFormat {
  const start = head.trim();
  if (start.startsWith('[')) return 'json';
  return start === '' || start.startsWith('{') ? 'ndjson' : 'lines';
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
