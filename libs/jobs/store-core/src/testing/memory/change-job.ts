import { isAsleep } from '@das/contracts';
import { decideChange } from '../../rules/change-job.js';
import { type MemoryOperation, publishEvent, requireJob, toJobRecord } from './data.js';

export const changeJob: MemoryOperation<'changeJob'> = (context, { job: id, changes }) => {
  const job = requireJob(context, id);
  const at = context.clock.now();
  const decided = decideChange(job, changes, at);
  if (decided.outcome === 'changed') {
    job.spec = decided.spec;
    job.startAt = decided.startAt ?? job.startAt;
    job.isAsleep = isAsleep(toJobRecord(job, context));
    if (decided.nextStartInMs !== undefined) {
      job.nextStartAt = Math.min(job.nextStartAt, at + decided.nextStartInMs);
      job.rateRevision += 1;
    }
    publishEvent(context, { event: 'note', job: id, at, message: decided.note });
  }
  return { outcome: decided.outcome, job: toJobRecord(job, context) };
};
