import { type JobRow, type StoredRow, type Waiting, rowLimits, hasAnnotation } from '@das/contracts';
import { formatBytes, formatNumber } from '@das/kernel';
import { toJobGroup } from '@das/store-core';

/** The smallest estimate that the page shows (ms). */
const estimateMsMin = 5_000;

/** Facts about a running job that its row in the store does not contain. */
export interface RowContext {
  /** Slots that the job uses now. */
  readonly slots: number;
  /** Items per second; undefined if it is not measured. It is 0 if the items take longer than the measurement. */
  readonly rate: number | undefined;
  /** The leader's estimate of the time until the end (ms), if it has one. */
  readonly leftMs: number | undefined;
  /** Current time on the database's clock (ms). */
  readonly now: number;
  /** Slots of the cluster that run no attempt. */
  readonly freeSlots: number;
  readonly waiting?: Waiting | undefined;
}

/** Converts a stored job to a row of a list. */
export function toRow(job: StoredRow, context: RowContext): JobRow {
  const { committed: done, failed, items, createdAt, finishedAt } = job;
  const state = toJobGroup(job, context.slots > 0);
  const wallMs = Math.max(0, (finishedAt ?? context.now) - createdAt);
  const { rate, leftMs } = context;
  const row = {
    id: job.job,
    name: job.name,
    tenant: job.tenant,
    state,
    done,
    failed,
    slots: context.slots,
    createdAt,
    wallMs,
    ...(job.sealed ? { items } : {}),
    waiting: context.waiting,
    ...(state === 'running' && rate ? { rate: rate < 10 ? Number(rate.toPrecision(2)) : Math.round(rate) } : {}),
    ...(state === 'running' && leftMs !== undefined ? { leftMs } : {}),
  };
  return { ...row, summary: summarize(job, row, context).slice(0, rowLimits.summaryChars) };
}

function summarize(job: StoredRow, row: Omit<JobRow, 'summary'>, context: RowContext): string {
  switch (row.state) {
    case 'running':
      return context.slots === 0 ? describeWaiting(job, context) : describeProgress(job, row);
    case 'waiting':
      return describeWaiting(job, context);
    case 'failed':
      return describeFailure(job);
    case 'cancelled':
      return capitalize(job.failure?.message ?? 'cancelled');
    case 'succeeded':
      return describeResult(job);
  }
}

function describeProgress({ state, failed }: StoredRow, { done, rate, leftMs }: Omit<JobRow, 'summary'>): string {
  if (state === 'gathering') return 'All items are done. The last steps combine the results';
  const facts = [
    ...(rate === undefined ? [] : [`${rate.toLocaleString('en')} ${rate === 1 ? 'item' : 'items'}/s`]),
    ...(leftMs === undefined ? [] : [`${formatEstimate(leftMs)} left`]),
    ...(failed === 0 ? [] : [`${formatNumber(failed)} ${failed === 1 ? 'item' : 'items'} failed`]),
  ];
  if (facts.length > 0) return facts.join(', ');
  return done === 0 ? 'The first items run' : `${formatNumber(done)} done so far`;
}

function describeWaiting(
  { state, sealed, items, committed, failed }: StoredRow,
  { freeSlots, waiting }: RowContext,
): string {
  if (waiting !== undefined) return waiting.text;
  if (state === 'submitted') return 'Its input is being uploaded';
  if (state === 'running' && !sealed && committed + failed >= items) return 'Open for more items';
  return freeSlots === 0 ? 'All slots are busy' : 'Its next items start soon';
}

function describeFailure({ failure, failed }: StoredRow): string {
  if (failure === undefined) return 'The job failed';
  const item =
    failure.item === undefined || hasAnnotation(failure, 'item') ? '' : `, item ${formatNumber(failure.item + 1)}`;
  const others = failed > 1 ? ` and ${formatNumber(failed - 1)} more` : '';
  return `${capitalize(getFirstLine(failure.message))}${item}${others}`;
}

function describeResult({ result, failed }: StoredRow): string {
  const size =
    result === undefined ? '' : `${result.complete ? '' : 'more than '}${formatBytes(result.bytes)} of results`;
  return failed === 0 ? size : `${size}, ${formatNumber(failed)} failed`;
}

const getFirstLine = (text: string): string => text.split('\n', 1)[0] ?? '';
const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Rounds an estimate, because its last digits are not accurate. */
function formatEstimate(ms: number): string {
  const seconds = ms / 1_000;
  if (seconds < 55) return `${Math.max(estimateMsMin / 1_000, Math.ceil(seconds / 5) * 5)} s`;
  if (seconds < 3_300) return `${Math.max(1, Math.round(seconds / 60))} min`;
  return seconds < 172_800 ? `${Math.round(seconds / 3_600)} h` : `${Math.round(seconds / 86_400)} d`;
}
