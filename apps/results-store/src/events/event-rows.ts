import { type JobEvent, getEventKind } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type Sql, sql } from '../database/sql.js';

/**
 * Returns a statement that appends events of one job. An event is dropped if the job already has an event with its key.
 * The statement locks the events of the job until the transaction ends, before it takes positions. Otherwise an event could become
 * visible after an event with a higher position, and a follower would skip it.
 */
export function createEventInsert(job: JobId, events: readonly JobEvent[], keys: readonly string[] = []): Sql {
  const kinds = events.map(getEventKind);
  const texts = events.map((event) => JSON.stringify(event));
  return sql`with locked as materialized (select pg_advisory_xact_lock(hashtextextended(${job}, 0)))
    insert into events (job, kind, key, event)
    select ${job}, kind, key, event
    from locked, unnest(${kinds}::text[], ${keys}::text[], ${texts}::text[]) with ordinality as given(kind, key, event, n)
    order by n on conflict (job, key) where key is not null do nothing`;
}
