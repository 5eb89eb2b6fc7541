import type { StoredObject } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type Query, standbyWaitSql } from '../database/transaction.js';
import { type Sql, inline, nowMs, sql } from '../database/sql.js';
import type { ObjectEntity } from './object.entity.js';

/**
 * Minimum interval between two updates of the time at which an object was last used (ms). It is much shorter than `limits.objectKeptMs`, so
 * an object that is in use does not expire.
 */
const touchMs = 3_600_000;

type ObjectRow = Pick<ObjectEntity, 'key' | 'bytes' | 'files' | 'doubted'> & { readonly sha256: string };

/**
 * Finds complete copies of objects. Prefers copies that no client has reported as damaged. Uses `now()` instead of `nowMs`, because `now()`
 * returns the same value for all rows. If it finds a copy, it waits for the standby, because clients do not upload an object that exists.
 */
const selectCopies = (names: readonly string[]): Sql => sql`
  select distinct on (sha256) key, sha256, bytes, files, doubted,
    touched_at < (extract(epoch from now()) * 1000)::bigint - ${inline(touchMs)} as unused,
    (${standbyWaitSql}) as confirmed
  from objects where sha256 = any(${names}) and sealed order by sha256, doubted, key`;

/** Records that copies of objects are in use. Locks the copies in a fixed order, which prevents deadlocks. */
const touchCopies = (keys: readonly string[]): Sql => sql`
  with used as (select key from objects where key = any(${keys}) order by key for update)
  update objects set touched_at = ${nowMs} where key in (select key from used)`;

/** Returns the stored objects, and records that they are in use. */
export async function findStored(query: Query, names: readonly string[]): Promise<StoredObject[]> {
  const find = () => query<ObjectRow & { unused: boolean }>(selectCopies(names));
  let rows = await find();
  const unused = rows.filter((row) => row.unused).map(({ key }) => key);
  if (unused.length > 0) {
    await query(touchCopies(unused));
    // Read again, because the retention may have deleted a copy between the two statements above.
    rows = await find();
  }
  return rows.map(({ key, sha256, bytes, files, doubted }) => ({
    sha256,
    key,
    bytes,
    ...(files !== null && { files }),
    ...(doubted && { doubted }),
  }));
}

/**
 * Adds references from a job to objects. Locks the job, so that no other transaction deletes it at the same time. Such a deletion would not
 * delete the new references.
 */
export const insertReferences = (job: JobId, names: readonly string[]): Sql => sql`
  with job as (select no from jobs where id = ${job} for key share)
  insert into job_objects (job_no, sha256) select no, unnest(${names}::text[]) from job on conflict do nothing`;

/**
 * Moves copies of objects from the table `objects` to `gone_objects`. The retention later deletes their bytes. A copy that was
 * already deleted is added to `gone_objects` again, because its upload may have stored more bytes since then.
 */
export async function discard(query: Query, keys: readonly string[]): Promise<void> {
  if (keys.length === 0) return;
  await query(
    sql`with gone as (delete from objects where key = any(${keys}))
     insert into gone_objects select unnest(${keys}::text[]) on conflict do nothing`,
  );
}
