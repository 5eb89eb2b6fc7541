import { decideChange } from '../../rules/change-job.js';
import { type MemoryOperation, publishEvent, requireJob, toJobRecord } from './data.js';

export const changeJob: MemoryOperation<'changeJob'> = (context, { job: id, changes }) => {
  const job = requireJob(context, id);
  const decided = decideChange(job, changes);
  if (decided.outcome === 'changed') {
    const at = context.clock.now();
    job.spec = decided.spec;
    if (decided.nextStartInMs !== undefined) {
      job.nextStartAt = Math.min(job.nextStartAt, at + decided.nextStartInMs);
      job.rateRevision += 1;
    }
    publishEvent(context, { event: 'note', job: id, at, message: decided.note });
  }
  return { outcome: decided.outcome, job: toJobRecord(job, context) };
};
