import { type FileHead, type InputFormat, type Refusal, detectFormats, inputFormats } from './detect-format.js';
import { units } from './input-summary.js';
import { type FormatOptions, listNames } from './table-dialect.js';

/** The format of a whole input. */
export interface Choice {
  readonly format: InputFormat;
  /** The file that shows this format. Undefined if an option for tables implies the format. */
  readonly source?: string | undefined;
}

/** The format of one file. `isGuess` is true if the file also fits another format. */
export interface FileFormat {
  readonly format: InputFormat;
  readonly isGuess: boolean;
}

/** Returns whether a file has only white space. */
export const isBlank = ({ head, isWhole }: FileHead): boolean => isWhole && head.trim() === '';

/** Chooses the format of an input from its first files. Prefers a format that fits all of them. */
export function chooseFormat(first: readonly FileHead[]): Choice {
  const files = first.filter((file) => !isBlank(file));
  if (files[0] === undefined) return { format: 'ndjson', source: first[0]?.name ?? '' };
  const fitting = files.map(detectFormats);
  const common = inputFormats.find((format) => fitting.every((formats) => formats.includes(format)));
  return { format: common ?? fitting[0]?.[0] ?? 'lines', source: files[0].name };
}

/**
 * Returns the format of a file in an input. A file differs from the input only if its own format is certain, such as a table between JSON
 * files. Text is never mixed with other formats.
 */
export function applyChoice({ format, source }: Choice, file: FileHead): FileFormat | Refusal {
  // A blank file has no items, but it is not a valid JSON array.
  if (isBlank(file)) return { format: format === 'json' ? 'ndjson' : format, isGuess: false };
  const fitting = detectFormats(file);
  const [own] = fitting;
  if (own === undefined)
    return {
      refused: `${file.name}: one JSON object, not a list of items`,
      hint: "give a list, for example: jq -c '.rows[]' FILE | das run …; for plain text use --format lines",
    };
  if (fitting.includes(format)) return { format, isGuess: fitting.length > 1 };
  const found = `${file.name} contains ${units[own]}`;
  if (source === undefined && fitting.includes('lines')) return { format, isGuess: false };
  if (source === undefined)
    return {
      refused: `${found}, but some of the options apply only to tables`,
      hint: 'remove these options, or use --format csv',
    };
  if (fitting.length === 1 && own !== 'lines' && format !== 'lines') return { format: own, isGuess: false };
  return {
    refused: `${found}, but ${source} contains ${units[format]}`,
    hint: 'name one format for all files, for example --format lines, or run a job for each kind of file',
  };
}

/** Returns whether a file is a table or a list of JSON objects, and has a field that `isNamed` accepts. */
export function hasField(file: FileHead, options: FormatOptions, isNamed?: (field: string) => boolean): boolean {
  if (isNamed === undefined) return false;
  const [format = 'lines'] = detectFormats(file);
  if (format === 'csv') return listNames(file, options).some(isNamed);
  return format !== 'lines' && listKeys(file.head).some(isNamed);
}

/** Returns the keys in JSON text, which may be incomplete. Only quotes, slashes and backslashes are unescaped. */
const listKeys = (json: string): string[] =>
  [...json.matchAll(/"((?:[^"\\]|\\.)*)"?(:?)/g)].flatMap(([, text = '', colon]) =>
    colon === ':' ? text.replaceAll(/\\(["/\\])/g, '$1') : [],
  );
