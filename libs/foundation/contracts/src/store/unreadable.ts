import { Fault } from '../errors.js';
import type { JobRecord } from '../job.js';

/** Returns the record. @throws Fault JOB_UNREADABLE if the store could not read the job. */
export function requireReadable(record: JobRecord): JobRecord {
  const { failure } = record;
  if (failure && record.isUnreadable) throw new Fault('JOB_UNREADABLE', failure.message, { hint: failure.hint });
  return record;
}
