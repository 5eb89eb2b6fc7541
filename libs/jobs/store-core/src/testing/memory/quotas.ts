import {
  type JobRecord,
  calculateStartGapMs,
  findLine,
  getOwner,
  hasLimit,
  inheritedAt,
  isJobEnded,
  joinsQuota,
  listQuotas,
} from '@das/contracts';
import { type StoredQuota, takeStarts, toQuotaState } from '../../core/quotas.js';
import { type MemoryContext, type MemoryJob, type MemoryOperation, requireJob, toJobRecord } from './data.js';

const toName = ({ spec }: MemoryJob, key: string): string => `${getOwner(spec)} ${key}`;
const unused = { setAt: 0, nextStartAt: 0, pausedUntil: 0 };

export const findQuotas = ({ data }: MemoryContext, job: MemoryJob): StoredQuota[] =>
  listQuotas(job.spec.options).flatMap(({ key }) => data.quotas.get(toName(job, key)) ?? []);

/** Gives the quotas of a new job its values. */
export function setQuotas({ data }: MemoryContext, job: MemoryJob): void {
  for (const quota of listQuotas(job.spec.options)) {
    const setAt = joinsQuota(job.spec, quota) ? inheritedAt : job.createdAt;
    const stored = data.quotas.get(toName(job, quota.key));
    if (stored === undefined ? !hasLimit(quota) : stored.setAt > setAt) continue;
    const { nextStartAt, pausedUntil } = stored ?? unused;
    const times = {
      nextStartAt: nextStartAt + calculateStartGapMs(quota.rate) - calculateStartGapMs((stored ?? quota).rate),
      pausedUntil,
    };
    data.quotas.set(toName(job, quota.key), { ...quota, ...times, setAt });
  }
}

export function pauseQuota({ data }: MemoryContext, job: MemoryJob, until: number): void {
  const [first] = listQuotas(job.spec.options);
  if (first === undefined) return;
  const stored = data.quotas.get(toName(job, first.key)) ?? { key: first.key, ...unused };
  data.quotas.set(toName(job, first.key), { ...stored, pausedUntil: Math.max(stored.pausedUntil, until) });
}

/** Returns the record with the quotas that the store has for it. */
export function toLeaderRecord(context: MemoryContext, job: MemoryJob): JobRecord {
  const quotas = findQuotas(context, job).map((quota) => toQuotaState(quota, context.clock.now()));
  return { ...toJobRecord(job, context), ...(quotas.length > 0 && { quotas }) };
}

/** Returns the job before this one in the line of its tenant, unless that job has started. */
export function findEarlier({ data }: MemoryContext, job: MemoryJob): Pick<JobRecord, 'follows'> {
  const line = findLine(job.spec);
  if (line === undefined) return {};
  const isBefore = (other: MemoryJob): boolean =>
    other.createdAt < job.createdAt &&
    toName(other, findLine(other.spec) ?? '') === toName(job, line) &&
    !(isJobEnded(other.state) || other.isAsleep === true || other.state === 'submitted');
  const earlier = [...data.jobs.values()].findLast(isBefore);
  return earlier?.cut === 0 ? { follows: earlier.spec.job } : {};
}

export const reserveStarts: MemoryOperation<'reserveStarts'> = (context, { job: id, count, leadMs }) => {
  const job = requireJob(context, id);
  const own = { rate: job.spec.options.rate, nextStartAt: job.nextStartAt };
  const now = context.clock.now();
  const taken = takeStarts([own, ...findQuotas(context, job)], count, now + leadMs);
  job.nextStartAt = own.nextStartAt;
  return { ...taken, rateRevision: job.rateRevision, now };
};
