import type { Database } from '../../database/database.js';
import { type Sql, nowMs, sql } from '../../database/sql.js';

/** Maximum age (ms), number for each job and kind, and total size (bytes, after compression) of the stored events. */
export const eventLimits = { keptMs: 86_400_000, perKindMax: 4_096, bytesMax: 2 ** 30 };
/** Maximum number of rows that one statement deletes. Log events can be large, and a statement must not time out. */
const rowsMax = 1_000;

/** Deletes the oldest events that exceed a limit. If `stop` is aborted, returns after the current statement. */
export async function deleteOldEvents(db: Database, stop?: AbortSignal, limits = eventLimits): Promise<void> {
  const deleteAll = async (where: Sql): Promise<void> => {
    const some = sql`select ctid from events where ${where} limit ${rowsMax} for update skip locked`;
    const deletion = sql`delete from events where ctid = any(array(${some})) returning 1`;
    while (stop?.aborted !== true && (await db.query(deletion)).length === rowsMax);
  };
  await deleteAll(sql`stored_at < (select ${nowMs} - ${limits.keptMs})`);
  const crowded = await db.query<{ job: string; kind: string; seq: number }>(
    sql`select job, kind, (select seq from events where job = e.job and kind = e.kind
        order by seq desc offset ${limits.perKindMax} limit 1) as seq
      from events e group by job, kind having count(*) > ${limits.perKindMax}`,
  );
  for (const { job, kind, seq } of crowded) await deleteAll(sql`job = ${job} and kind = ${kind} and seq <= ${seq}`);
  // The size of the files is known at once. So the events are added up only if they can exceed the limit.
  const [excess] = await db.query<{ stored_at: number; seq: number }>(
    sql`select stored_at, seq from (
        select stored_at, seq, sum(pg_column_size(event)) over (order by stored_at desc, seq desc) as bytes from events
        where (select pg_table_size('events')) > ${limits.bytesMax}) as newest
      where bytes > ${limits.bytesMax} order by stored_at desc, seq desc limit 1`,
  );
  if (excess) await deleteAll(sql`(stored_at, seq) <= (${excess.stored_at}, ${excess.seq})`);
}
