import {
  type StoredRow,
  formatJobCursor,
  getOwner,
  isJobEnded,
  parseJobCursor,
  getResultKind,
  rowLimits,
} from '@das/contracts';
import type * as contracts from '@das/contracts';
import { toShownCounts } from '../../core/open-jobs.js';
import { toJobGroup } from '../../core/job-groups.js';
import { type MemoryOperation, type MemoryJob, type MemoryContext, toJobCounts } from './data.js';

const hourMs = 3_600_000;

/** Returns all jobs except samples. */
const listJobs = ({ data }: MemoryContext, owner?: string): MemoryJob[] =>
  [...data.jobs.values()].filter(
    ({ spec }) => spec.options.sample === undefined && (owner === undefined || owner === getOwner(spec)),
  );

/** Lists jobs, newest first, without their code and parameters. */
export const listJobRows: MemoryOperation<'listJobRows'> = (context, request) => {
  const { limit, cursor, before = Infinity, groups } = request;
  if (request.lastEnded === true) {
    const ended = listJobs(context).filter(({ finishedAt }) => finishedAt !== undefined);
    ended.sort((a, b) => (b.finishedAt ?? 0) - (a.finishedAt ?? 0));
    return { rows: ended.slice(0, limit).map(toRow), now: context.clock.now() };
  }
  if (request.retryOf !== undefined) {
    const retries = listJobs(context, request.owner).filter(({ spec }) => spec.retry?.of === request.retryOf);
    return { rows: retries.reverse().slice(0, limit).map(toRow), now: context.clock.now() };
  }
  const after = cursor === undefined ? undefined : parseJobCursor(cursor);
  const running = new Set(request.running);
  const found = listJobs(context, request.owner)
    .sort((a, b) => b.createdAt - a.createdAt || (a.spec.job < b.spec.job ? 1 : -1))
    .filter(({ createdAt }) => createdAt < before)
    .filter(
      ({ createdAt, spec }) =>
        after === undefined || createdAt < after.createdAt || (createdAt === after.createdAt && spec.job < after.job),
    )
    .filter((job) => groups.length === 0 || groups.includes(toJobGroup(job, running.has(job.spec.job))))
    .filter(({ spec }) => request.tenant === undefined || spec.options.tenant === request.tenant)
    .filter((job) => hasText(job, request.search));
  const rows = found.slice(0, limit).map(toRow);
  const last = rows.at(-1);
  const next = found.length > limit && last ? { next: formatJobCursor(last.createdAt, last.job) } : {};
  return { rows, ...next, now: context.clock.now() };
};

function hasText({ spec, failure, parts }: MemoryJob, search = ''): boolean {
  const failed = [...parts.values()].filter(({ state }) => state === 'failed').sort((a, b) => a.from - b.from);
  const failures = [failure, ...failed.slice(0, rowLimits.searchedFailuresMax).map((part) => part.failure)];
  const fields = failures.flatMap((one) => Object.values(one ?? {})).filter((value) => typeof value !== 'object');
  const texts = [spec.name, spec.job, spec.options.tenant ?? '', ...fields];
  return texts.some((text) => String(text).toLowerCase().includes(search.toLowerCase()));
}

function toRow(job: MemoryJob): StoredRow {
  const { spec, state, sealed, items, createdAt, finishedAt, failure } = job;
  const { committed, failed } = toShownCounts(toJobCounts(job), job.rejected);
  const kind = getResultKind(spec.functions);
  const output = [...job.outputs.values()].filter((row) => row.kind === kind && row.bucket === 0);
  const bytes = output.reduce((sum, row) => sum + row.bytes, 0);
  return {
    job: spec.job,
    name: spec.name,
    tenant: spec.options.tenant,
    startAt: job.startAt,
    state,
    sealed,
    items,
    committed,
    failed,
    createdAt,
    finishedAt,
    ...(spec.paused === true && { paused: true }),
    ...(failure === undefined ? {} : { failure: toShortFailure(failure) }),
    ...(state === 'succeeded' ? { result: { bytes, complete: true } } : {}),
  };
}

const toShortFailure = ({
  code,
  message,
  item,
  annotations,
}: contracts.Failure): NonNullable<StoredRow['failure']> => ({
  code,
  message,
  item,
  annotations,
});

/** Counts the jobs by state, and by the hour of their creation. */
export const summarizeJobs: MemoryOperation<'summarizeJobs'> = (context, { hours, owner }) => {
  const jobs = listJobs(context, owner);
  const from = (Math.floor(context.clock.now() / hourMs) - hours + 1) * hourMs;
  const count = (among: readonly MemoryJob[]) => ({
    succeeded: among.filter(({ state }) => state === 'succeeded').length,
    failed: among.filter(({ state }) => state === 'failed').length,
    cancelled: among.filter(({ state }) => state === 'cancelled').length,
  });
  return {
    open: jobs.filter(({ state }) => !isJobEnded(state)).length,
    ...count(jobs),
    hours: Array.from({ length: hours }, (_, i) => {
      const at = from + i * hourMs;
      return { at, ...count(jobs.filter(({ createdAt }) => createdAt >= at && createdAt < at + hourMs)) };
    }),
  };
};
