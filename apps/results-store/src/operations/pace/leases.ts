import { createLeaseFailure, decideExpiry } from '@das/store';
import { nowMs, sql } from '../../database/sql.js';
import { type FactsRow, lockJob, requireRow } from '../../tables/job-rows.js';
import { seal } from '../input.js';
import { moveJob } from '../move-job.js';
import type { StoreOperation } from '../operation.js';

export const renewJob: StoreOperation<'renewJob'> = async (db, { job, rejected = 0 }) => {
  const [row] = await db.query<Pick<FactsRow, 'state' | 'sealed' | 'items'>>(
    sql`update jobs set touched_at = ${nowMs}, rejected = greatest(rejected, ${rejected}) where id = ${job}
      returning state, sealed, items`,
  );
  return requireRow(job, row);
};

export const expireJob: StoreOperation<'expireJob'> = (db, request) =>
  db.runTransaction(async (query, writeAtCommit) => {
    const job = await lockJob(query, request.job, 'update');
    const outcome = decideExpiry(job, job.now);
    if (outcome === 'sealed') await seal(query, job);
    if (outcome === 'cancelled' && job.openInput)
      moveJob(writeAtCommit, job, 'cancelled', createLeaseFailure(job.openInput));
    return { outcome };
  });
