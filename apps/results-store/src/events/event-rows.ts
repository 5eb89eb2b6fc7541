import { type JobEvent, getEventKind } from '@das/contracts';
import { type Sql, sql } from '../database/sql.js';

/**
 * Returns a statement that appends events. An event is dropped if its job already has an event with its key.
 * The statement locks the events of the jobs until the transaction ends, before it takes positions. Otherwise an event could become
 * visible after an event with a higher position, and a follower would skip it. The fixed order of the locks prevents deadlocks.
 */
export function createEventInsert(events: readonly JobEvent[], keys: readonly string[] = []): Sql {
  const jobs = events.map(({ job }) => job);
  const kinds = events.map(getEventKind);
  const texts = events.map((event) => JSON.stringify(event));
  return sql`with locked as materialized (
      select count(pg_advisory_xact_lock(hashtextextended(job, 0))) from unnest(${[...new Set(jobs)].sort()}::text[]) as job)
    insert into events (job, kind, key, event)
    select job, kind, key, event from locked,
      unnest(${jobs}::text[], ${kinds}::text[], ${keys}::text[], ${texts}::text[]) with ordinality as given(job, kind, key, event, n)
    order by n on conflict (job, key) where key is not null do nothing`;
}
