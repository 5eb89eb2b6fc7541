import { requireReadable } from '@das/contracts';
import { decideChange } from '@das/store';
import { sql } from '../../database/sql.js';
import { findRecord, lockJob, requireRow } from '../../tables/job-rows.js';
import { createEventInsert } from '../../tables/event-rows.js';
import type { StoreOperation } from '../operation.js';

/** The lock excludes other changes and the end of the job, but does not block commits. */
export const changeJob: StoreOperation<'changeJob'> = (db, { job: id, changes }) =>
  db.runTransaction(async (query, writeAtCommit) => {
    const { no, now } = await lockJob(query, id, 'no key update');
    const job = requireReadable(requireRow(id, await findRecord(query, id)));
    const decided = decideChange(job, changes);
    if (decided.outcome !== 'changed') return { outcome: decided.outcome, job };
    const { spec, note, nextStartInMs } = decided;
    writeAtCommit(
      sql`update jobs set spec = ${JSON.stringify(spec)}, is_paused = ${spec.paused === true} where no = ${no}`,
    );
    if (nextStartInMs !== undefined)
      writeAtCommit(
        sql`update jobs set next_start_at = least(next_start_at, ${now + nextStartInMs}::double precision),
          rate_revision = rate_revision + 1 where no = ${no}`,
      );
    writeAtCommit(createEventInsert(id, [{ event: 'note', job: id, at: now, message: note }]));
    return { outcome: 'changed', job: requireRow(id, await findRecord(query, id)) };
  });
