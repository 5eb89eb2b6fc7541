import { durationBoundsMs, metricLimits } from '@das/contracts';
import { encodePartKind } from '../database/codes.js';
import { inline, nowMs, sql } from '../database/sql.js';

/** Deletes the increments, and returns their sums. Frequent names come first, so they get the free places among the labels. */
export const takeIncrements = sql`with taken as (delete from metric_increments returning *)
  select owner, name, counter, width_bucket(duration_ms - 1, ${durationBoundsMs}::bigint[]) as bucket,
    sum(amount)::float8 as amount, sum(duration_ms)::float8 as "durationMs", max(happened_at) as "lastAt"
  from taken group by owner, name, counter, bucket order by count(*) desc, min(seq)`;

/** A live attempt has four values in the column `attempts`. Unlike a conversion to JSON, a pattern cannot fail on a damaged row. */
const liveAttempt = String.raw`\[\d+, ?"[^"]*", ?\d+, ?\d+\]`;
const ofJob = sql`job_no = j.no and generation = j.generation`;
const isRunning = sql`exists (select from open_parts where ${ofJob} and attempts ~ ${liveAttempt})`;
/** An upload, and an open job whose items are all done, wait for their client and not for the cluster. */
const hasWork = sql`state <> 'submitted' and (sealed or cut < items or exists (select from open_parts where ${ofJob}))`;
const isDue = sql`coalesce(start_at <= ${nowMs}, true)`;
/** Parts start in the order of their items, so the latest results are among the last parts. */
const lastResultAt = sql`(select max(assigned_at + ran_ms) from (select assigned_at, ran_ms from parts
  where ${ofJob} and kind = ${inline(encodePartKind('map'))} order by from_item desc limit 32) last)`;
/** For an open job, `touched_at` is the renewal of its lease. */
const waitsSince = sql`greatest(case when open_input is null then touched_at else added_at end, start_at, ${lastResultAt})`;

/** Reads only the unfinished jobs, which have their own index. */
export const selectUnfinished = sql`with unfinished as materialized (
    select owner, name, running.is_true as is_running,
      case when not running.is_true and not is_paused and ${isDue} and ${hasWork} then ${waitsSince} end as waits_since
    from jobs j, lateral (select ${isRunning} as is_true offset 0) running 
    where finished_at is null and not is_asleep and not is_sample)
  select owner, name, count(*) filter (where is_running)::int as running, count(waits_since)::int as waiting,
    greatest(${nowMs} - min(waits_since), 0) as "longestWaitMs"
  from unfinished group by owner, name order by min(waits_since)`;

/**
 * The lag is a difference of positions, plus the ends that have no position yet. The retention gives them one every minute. If there are
 * too many groups, each user gets the same number of rows, for the groups with the largest lag.
 */
export const selectGroupLags = sql`with fresh as materialized (
    select owner, count(*) as jobs, min(finished_at) as first_at from ended_jobs
    where no is null and owner in (select owner from consumer_groups) group by owner),
  lags as (
    select owner, name, first_at, greatest(handled_no, deleted_no) as no,
      greatest(last_no - greatest(handled_no, deleted_no), 0) + coalesce(jobs, 0) as jobs
    from consumer_groups left join ended_job_streams using (owner) left join fresh using (owner))
  select owner, name as "group", jobs,
    greatest(${nowMs} - coalesce((select finished_at from ended_jobs where owner = g.owner and no = g.no + 1), first_at), 0) as "ageMs"
  from lags g order by row_number() over (partition by owner order by jobs desc, name), owner
  limit ${inline(metricLimits.groupsMax)}`;
