import { calculateStartGapMs } from '@das/contracts';
import { type MemoryOperation, requireJob } from './data.js';

export const reserveStarts: MemoryOperation<'reserveStarts'> = (context, { job: id, count, leadMs }) => {
  const job = requireJob(context, id);
  const { rate } = job.spec.options;
  const gapMs = rate === undefined ? 0 : calculateStartGapMs(rate);
  const now = context.clock.now();
  const firstAt = Math.max(job.nextStartAt, now + leadMs);
  job.nextStartAt = firstAt + count * gapMs;
  return { firstAt, gapMs, rateRevision: job.rateRevision, now };
};
