import { formatDuration } from '@das/kernel';

export { formatDuration };

/** Formats a number with separators: `12,345,678`. The first call of `toLocaleString` would take longer than a short job. */
export const formatNumber = (value: number): string => String(Math.round(value)).replace(/\B(?=(?:\d{3}){1,6}$)/g, ',');

/** Formats a number of things: `1 item`, `2,000 items`. */
export const formatCount = (value: number, what: string): string =>
  `${formatNumber(value)} ${what}${value === 1 ? '' : 's'}`;

/** Formats a table. Each column is as wide as its widest cell, and columns of numbers are right-aligned. */
export function formatTable(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const cells = [head, ...rows.map((row) => row.map(String))];
  const widths = head.map((_, column) => cells.reduce((width, row) => Math.max(width, row[column]?.length ?? 0), 0));
  const right = head.map((_, column) => rows.length > 0 && rows.every((row) => typeof row[column] === 'number'));
  const formatRow = (row: readonly string[]): string =>
    row.map((cell, i) => (right[i] ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0))).join('  ');
  return cells.map((row) => formatRow(row).trimEnd()).join('\n');
}

export { formatShellWords } from '@das/kernel';
