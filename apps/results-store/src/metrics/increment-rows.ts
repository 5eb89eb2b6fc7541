/*
 * Common table expressions that count an event in the statement that stores it. So the event counts exactly once, and needs no further
 * statement. They only append rows, so no transaction waits for another one. Samples count nowhere, as in the lists of jobs.
 */
import { encodeEndedState, encodePartKind } from '../database/codes.js';
import { type Sql, inline, nowMs, sql } from '../database/sql.js';

const insert = sql`insert into metric_increments (owner, name, happened_at, counter, amount, duration_ms)`;
/** The session of a pool. Its items count as calls, and it does not count as a job. */
const isSession = sql`(open_input is not null and not is_kept)`;
const map = inline(encodePartKind('map'));
const committed = inline(encodeEndedState('committed'));
const failed = inline(encodeEndedState('failed'));
const cancelled = inline(encodeEndedState('cancelled'));

const unfinishedItems = sql`items - cut + (select coalesce(sum(to_item - from_item), 0) from parts
  where job_no = ended.no and generation = ended.generation and kind = ${map} and state = ${cancelled})`;

/** Counts the rows of `jobs` in the table expression `ended`. Their open parts must be cancelled already. */
export function countEndedJobs({ isOpen }: { readonly isOpen: boolean }): Sql {
  const jobs = sql`${insert} select owner, name, finished_at, state, 1, greatest(finished_at - created_at, 0)
    from ended where finished_at is not null and not is_sample and not ${isSession}`;
  if (!isOpen) return jobs;
  return sql`${jobs} union all select owner, name, finished_at, 'cancelledCalls', lost.amount, null
    from ended, lateral (select ${unfinishedItems} as amount) lost
    where finished_at is not null and ${isSession} and lost.amount > 0`;
}

/** Counts the failed items and the calls among the rows of `parts` in the table expression `ended`. */
export const countEndedParts = sql`${insert}
  select owner, name, ${nowMs},
    case when not ${isSession} then 'failedItems' when p.state = ${failed} then 'failedCalls' else 'completedCalls' end,
    sum(to_item - from_item), null
  from ended p join jobs j on j.no = p.job_no
  where kind = ${map} and not is_sample and (p.state = ${failed} or p.state = ${committed} and ${isSession})
  group by j.no, p.state`;

/** Counts the results that a client reports as errors. `renewed` is the row of the job, with the earlier number as `known`. */
export const countRejected = sql`${insert}
  select owner, name, ${nowMs}, case when ${isSession} then 'thrownCalls' else 'failedItems' end, 
    least(rejected, items) - known, null
  from renewed where least(rejected, items) > known and not is_sample`;

/** Counts the items among the rows of `repeats` in the table expression `added`. */
export const countRepeats = sql`${insert}
  select owner, name, ${nowMs}, cause || 'Repeats', sum(to_item - from_item), null
  from added join jobs j on j.no = added.job_no where kind = ${map} and not is_sample group by j.no, cause`;
