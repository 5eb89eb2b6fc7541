import { calculateStartGapMs, requireReadable, type JobSpec } from '@das/contracts';
import { createLeaseFailure, decideChange, decideExpiry } from '@das/store-core';
import { nowMs, sql } from '../database/sql.js';
import { findRecord, lockJob, requireRow, type FactsRow } from './job-rows.js';
import { createEventInsert } from '../events/event-rows.js';
import { seal } from '../inputs/inputs.repository.js';
import { moveJob } from './move-job.js';
import type { StoreOperation } from '../operations/operation.js';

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
