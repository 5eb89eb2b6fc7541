import { tryOr } from '@das/kernel';
import { parseExactJson } from './exact-json.js';

const columnsMax = 30;

/** The cells of a result, or the error of an item that failed. */
export type ResultRow = { readonly cells: readonly string[] } | { readonly error: string };

export interface ResultTable {
  readonly columns: readonly string[];
  readonly rows: readonly ResultRow[];
}

/**
 * Converts lines of JSON objects to a table. Returns undefined if a line is not an object, if the objects have no fields, or if there would
 * be more than {@link columnsMax} columns. The page then shows the lines as text.
 */
export function toTable(lines: readonly string[]): ResultTable | undefined {
  const values = lines.map(parseObject);
  const [first] = values;
  if (first === undefined || values.some((value) => value === undefined)) return undefined;
  const columns = [...new Set(values.flatMap((value) => (isError(value) ? [] : Object.keys(value ?? {}))))];
  if (columns.length === 0 || columns.length > columnsMax) return undefined;
  const toRow = (value: Record<string, unknown> | undefined): ResultRow =>
    isError(value) ? { error: describeError(value) } : { cells: columns.map((column) => toCell(value?.[column])) };
  return { columns, rows: values.map(toRow) };
}

/**
 * Converts partial results, whose lines are `{"item":0,"value":…}`, to a table. It counts items from 1, like all text for people. Returns
 * undefined if a line is incomplete.
 */
export function toItemTable(lines: readonly string[]): ResultTable | undefined {
  const rows = lines.flatMap((line): ResultRow[] => {
    const { item, value, error } = parseObject(line) ?? {};
    if (typeof item !== 'number') return [];
    if (error !== undefined) return [{ error: describeError({ $error: { ...(error as object), item } }) }];
    return [{ cells: [String(item + 1), toCell(value)] }];
  });
  return rows.length === 0 || rows.length < lines.length ? undefined : { columns: ['Item', 'Result'], rows };
}

interface ErrorLine {
  readonly $error: { readonly message?: string; readonly item?: number };
}

/** A failed item has the line `{"$error": …}` instead of a result. */
const isError = (value: object | undefined): value is ErrorLine =>
  value !== undefined && '$error' in value && typeof value.$error === 'object' && value.$error !== null;

const describeError = ({ $error: { item, message = 'unknown error' } }: ErrorLine): string =>
  `${item === undefined ? 'Failed' : `Item ${item + 1} failed`}: ${message}`;

function parseObject(line: string): Record<string, unknown> | undefined {
  if (!line.startsWith('{')) return undefined;
  return tryOr(() => parseExactJson(line) as Record<string, unknown>, undefined);
}

const toCell = (value: unknown): string =>
  value === undefined ? '' : typeof value === 'string' ? value : JSON.stringify(value);

/** Maximum number of characters that the table of failures shows of an input. */
const inputCharactersMax = 200;

/**
 * Returns the number, the input and the error message in a line of `/failures?items`. The input is taken as text, so that its numbers keep
 * all digits.
 */
export function toFailureCells(line: string): [item: string, input: string, message: string] {
  const [head = '', item = ''] = /^\{"(?:item|part)":"?([^,"]+)"?(?:,"input":)?/.exec(line) ?? [];
  const errorAt = line.lastIndexOf(',"error":{');
  const error = errorAt < 0 ? undefined : parseObject(line.slice(errorAt + ',"error":'.length, -1));
  const input = line.slice(head.length, error === undefined ? undefined : errorAt);
  const shown = input.length > inputCharactersMax ? `${input.slice(0, inputCharactersMax)}…` : input;
  return [
    /^\d+$/.test(item) ? String(Number(item) + 1) : item,
    shown,
    typeof error?.['message'] === 'string' ? error['message'] : '',
  ];
}
