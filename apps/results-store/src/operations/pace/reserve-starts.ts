import { type JobSpec, calculateStartGapMs } from '@das/contracts';
import { nowMs, sql } from '../../database/sql.js';
import { requireRow } from '../../tables/job-rows.js';
import type { StoreOperation } from '../operation.js';

/** One statement moves the next start time of the job, so the lock on its row is short. This lock does not block commits. */
export const reserveStarts: StoreOperation<'reserveStarts'> = async (db, request) => {
  const { job, count, leadMs } = request;
  const [found] = await db.query<{ spec: string; rateRevision: number }>(
    sql`select spec, rate_revision as "rateRevision" from jobs where id = ${job}`,
  );
  const { spec, rateRevision } = requireRow(job, found);
  const { rate } = (JSON.parse(spec) as JobSpec).options;
  const gapMs = rate === undefined ? 0 : calculateStartGapMs(rate);
  const spanMs = sql`${count * gapMs}::double precision`;
  const [row] = await db.query<{ firstAt: number; now: number }>(
    sql`update jobs set next_start_at = greatest(next_start_at, ${nowMs} + ${leadMs}) + ${spanMs}
      where id = ${job} and rate_revision = ${rateRevision}
      returning next_start_at - ${spanMs} as "firstAt", ${nowMs} as now`,
  );
  // No row matches if the rate has changed between the two statements.
  return row === undefined ? reserveStarts(db, request) : { ...row, gapMs, rateRevision };
};
