import type { IdempotencyKey, JobSpec } from '@das/contracts';
import { type StoredPart, createPart } from '../../core/parts.js';
import { type Relative, checkOnlyRetry, chooseNewestRetry } from '../../core/retries.js';
import { type MemoryContext, type MemoryJob, type MemoryOperation, requireJob } from './data.js';
import { hasKey } from './idempotency-keys.js';

type Retry = NonNullable<JobSpec['retry']>;

export const findNewestRetry: MemoryOperation<'findNewestRetry'> = (context, { job, key }) =>
  chooseNewestRetry(listRelatives(context, requireJob(context, job), key), job);

function listRelatives(context: MemoryContext, member: MemoryJob, key?: IdempotencyKey): Relative[] {
  const first = member.inputOf ?? member;
  const retries = [...context.data.jobs.values()].filter(
    ({ inputOf, sealed, finishedAt }) => inputOf === first && (sealed || finishedAt === undefined),
  );
  return [first, ...retries].map(({ spec, retryNo = 0, deletedRetry }) => ({
    job: spec.job,
    no: retryNo,
    retry: spec.retry,
    deletedRetry,
    hasKey: key !== undefined && hasKey(context, spec, key),
  }));
}

export function recordDeletion({ resultsOf, inputOf, sealed, retryNo = 0 }: MemoryJob): void {
  const earlier = resultsOf[0] ?? inputOf;
  if (earlier !== undefined && sealed) earlier.deletedRetry = Math.max(earlier.deletedRetry ?? 0, retryNo);
}

/** Connects a retry with the job that it continues. Each range without a result becomes an open part. */
export function continueJob(context: MemoryContext, job: MemoryJob, { of, items }: Retry): void {
  const before = requireJob(context, of);
  const relatives = listRelatives(context, before);
  job.inputOf = before.inputOf ?? before;
  job.retryNo = 1 + Math.max(...relatives.flatMap(({ no, deletedRetry = 0 }) => [no, deletedRetry]));
  if (items === 'all') return;
  checkOnlyRetry(relatives, of);
  const gaps = [...before.parts.values()].filter(isGap).map(({ from, to, failure }) => ({
    ...createPart('map', from, to, 0),
    ...(failure?.code === 'REMOTE_REFUSED' && { pin: {} }),
  }));
  job.parts = new Map(gaps.map((part) => [part.part, part]));
  job.cut = before.cut;
  job.kept = gaps.reduce((kept, { from, to }) => kept - (to - from), before.cut);
  job.resultsOf = [before, ...before.resultsOf];
}

const isGap = ({ kind, state }: StoredPart): boolean => kind === 'map' && (state === 'failed' || state === 'cancelled');
