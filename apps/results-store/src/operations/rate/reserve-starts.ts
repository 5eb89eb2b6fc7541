import { calculateStartGapMs } from '@das/contracts';
import { nowMs, sql } from '../../database/sql.js';
import { findRecord, requireRow } from '../../tables/job-rows.js';
import type { StoreOperation } from '../operation.js';

/** One statement moves the next start time of the job, so the lock on its row is short. This lock does not block commits. */
export const reserveStarts: StoreOperation<'reserveStarts'> = async (db, { job, count, leadMs }) => {
  const { rate } = requireRow(job, await findRecord((statement) => db.query(statement), job)).spec.options;
  const gapMs = rate === undefined ? 0 : calculateStartGapMs(rate);
  const spanMs = sql`${count * gapMs}::double precision`;
  const [row] = await db.query<{ firstAt: number; now: number }>(
    sql`update jobs set next_start_at = greatest(next_start_at, ${nowMs} + ${leadMs}) + ${spanMs} where id = ${job}
      returning next_start_at - ${spanMs} as "firstAt", ${nowMs} as now`,
  );
  return { ...requireRow(job, row), gapMs };
};
