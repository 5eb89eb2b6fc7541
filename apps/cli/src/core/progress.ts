/* The text that a person sees while a job runs. */
import { type JobEvent, describePart } from '@das/contracts';
import { formatDuration, formatCount, formatNumber } from '@das/kernel';

const barColumns = 28;
const shortBarColumns = 12;

type Progress = Extract<JobEvent, { event: 'progress' }>;
export type LogEvent = Extract<JobEvent, { event: 'log' }>;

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

/** Converts a progress event into the form that the command line shows. */
export function toJobProgress({ committed, failed, items, sealed, running, waiting, etaMs }: Progress): JobProgress {
  return {
    done: committed,
    failed,
    total: items,
    final: sealed,
    running,
    // A job that has slots does not wait, although no item runs while its workers start.
    waiting: waiting?.code === 'slots' && waiting.used ? undefined : waiting?.text,
    isFetching: waiting?.code === 'fetch',
    etaMs,
  };
}

/**
 * Formats the progress of a job: `1,200/5,000 items (24 %), 3 failed, 8 running, ETA 12 s`. The first number includes the failed items. If the job has no items, their number is
 * omitted. If no part is running, or if a node fetches files, the text ends with the reason. `shares` replace the percentage.
 */
export function formatProgress(progress: JobProgress, shares: readonly string[] = []): string {
  const { done, failed, total, final, running, waiting, isFetching = false, etaMs } = progress;
  const percent = final && total > 0 ? ` (${Math.floor((100 * (done + failed)) / total)} %)` : '';
  const share = shares.length > 0 ? ` (${shares.join(', ')})` : percent;
  const parts = final && total === 0 ? [] : [`${formatNumber(done + failed)}/${formatTotal(total, final)}${share}`];
  if (failed > 0) parts.push(`${formatNumber(failed)} failed`);
  if (shares.length <= 2 && !(isFetching && shares.length > 0)) parts.push(`${formatNumber(running)} running`);
  if (etaMs !== undefined) parts.push(`ETA ${formatDuration(etaMs)}`);
  const line = parts.join(', ');
  return (running === 0 || isFetching) && waiting !== undefined ? `${line}. ${waiting}` : line;
}

/** Formats the total number of items: `1 item`, `5,000 items`, or `5,000+ items` if more items can be added. */
const formatTotal = (total: number, final: boolean): string =>
  final ? formatCount(total, 'item') : `${formatNumber(total)}+ items`;

/** Returns a bar for a share between 0 and 1. */
export const drawBar = (share: number, columns = barColumns): string =>
  '█'.repeat(Math.round(share * columns)).padEnd(columns, '░');

/** The `shares` of the machines, and the news that one fetches files, take the room of the bar. So the line fits 80 columns. */
export function formatBar(progress: JobProgress, shares: readonly string[] = []): string {
  if (shares.length > 2) return ` ${formatProgress({ ...progress, isFetching: false }, shares)}`;
  if (progress.isFetching === true) return ` ${formatProgress({ ...progress, etaMs: undefined }, shares)}`;
  // While items are still being added, the bar stays at 0. Otherwise, it would move backwards whenever the total increases.
  const share = progress.final ? (progress.done + progress.failed) / Math.max(progress.total, 1) : 0;
  return ` ${drawBar(share, shares.length > 0 ? shortBarColumns : barColumns)}  ${formatProgress(progress, shares)}`;
}

/** Returns the label with which a worker begins the lines of a command that runs for one item, such as `item 4`. */
export const findItem = (line: string): string | undefined => /^item \d+(?=: | \()/.exec(line)?.[0];

/** Returns the lines of an event. Each begins with its item or its source, so that none looks like a message of `das`. */
export const formatLogLines = ({ node, part, lines }: LogEvent): string =>
  lines.map((line) => (findItem(line) === undefined ? `[${node} ${describePart(part)}] ${line}` : line)).join('\n');
