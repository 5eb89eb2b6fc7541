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

/** The progress of a job, from its latest progress event. */
export interface JobProgress {
  readonly done: number;
  readonly failed: number;
  readonly total: number;
  /** True if no more items can be added, because `split` or the upload has finished. */
  readonly final: boolean;
  readonly running: number;
  /** Why the job does not use more slots. */
  readonly waiting?: string | undefined;
  /** True if the reason is that a node fetches files. */
  readonly isFetching?: boolean;
  readonly etaMs: number | undefined;
}

/**
 * Formats the progress of a job: `1,200/5,000 items (24 %), 3 failed, 8 running, ETA 12 s`. The first number includes the failed items. If the job has no items, their number is
 * omitted. If no part is running, or if a node fetches files, the text ends with the reason.
 */
export function formatProgress(progress: JobProgress): string {
  const { done, failed, total, final, running, waiting, isFetching = false, etaMs } = progress;
  const share = final && total > 0 ? ` (${Math.floor((100 * (done + failed)) / total)} %)` : '';
  const parts = final && total === 0 ? [] : [`${formatNumber(done + failed)}/${formatTotal(total, final)}${share}`];
  if (failed > 0) parts.push(`${formatNumber(failed)} failed`);
  parts.push(`${formatNumber(running)} running`);
  if (etaMs !== undefined) parts.push(`ETA ${formatDuration(etaMs)}`);
  const line = parts.join(', ');
  return (running === 0 || isFetching) && waiting !== undefined ? `${line}. ${waiting}` : line;
}

/** Formats the total number of items: `1 item`, `5,000 items`, or `5,000+ items` if more items can be added. */
const formatTotal = (total: number, final: boolean): string =>
  final ? formatCount(total, 'item') : `${formatNumber(total)}+ items`;

export { formatShellWords } from '@das/kernel';
