import { Fault, type StoredObject, limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { ObjectStorage } from '@das/objects';
import { checkPage } from '@das/store';
import { type Database, type Query, waitForStandbySql } from '../../database/database.js';
import { nowMs } from '../../tables/job-rows.js';
import type { StoreOperation, StoreReply, StoreRequest } from '../operation.js';

/**
 * Minimum interval between two updates of the time at which an object was last used (ms). It is much shorter than `limits.objectKeptMs`, so
 * an object that is in use does not expire.
 */
const touchMs = 3_600_000;
/**
 * Number of pages after which the progress of an upload is saved. A client that continues an interrupted upload sends again only the pages
 * after the last saved one.
 */
const confirmPages = 8;

interface ObjectRow {
  readonly key: string;
  readonly sha256: string;
  readonly bytes: number;
  readonly files: number | null;
  readonly doubted: boolean;
}

/**
 * Finds complete copies of objects. Prefers copies that no client has reported as damaged. Uses `now()` instead of `nowMs`, because `now()`
 * returns the same value for all rows. If it finds a copy, it waits for the standby, because clients do not upload an object that exists.
 */
const findSql = `
  select distinct on (sha256) key, sha256, bytes, files, doubted,
    touched_at < (extract(epoch from now()) * 1000)::bigint - ${touchMs} as unused,
    (${waitForStandbySql}) as confirmed
  from objects where sha256 = any($1) and sealed order by sha256, doubted, key`;

/** Records that copies of objects are in use. Locks the copies in a fixed order, which prevents deadlocks. */
const touchSql = `
  with used as (select key from objects where key = any($1) order by key for update)
  update objects set touched_at = ${nowMs} where key in (select key from used)`;

/** Returns the stored objects, and records that they are in use. */
export async function findStored(query: Query, names: readonly string[]): Promise<StoredObject[]> {
  const find = () => query<ObjectRow & { unused: boolean }>(findSql, [names], 'find-objects');
  let rows = await find();
  const unused = rows.filter((row) => row.unused).map(({ key }) => key);
  if (unused.length > 0) {
    await query(touchSql, [unused]);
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

/** Returns those of the given objects to which the job refers, or an earlier job that it continues. */
async function findHeld(query: Query, names: readonly string[], job: JobId): Promise<string[]> {
  const rows = await query<{ sha256: string }>(
    `select distinct o.sha256 from jobs j join job_objects o on o.job_no = any(array[j.no, j.input_of] || j.results_of)
     where j.id = $2 and o.sha256 = any($1)`,
    [names, job],
    'find-held-objects',
  );
  return rows.map(({ sha256 }) => sha256);
}

export const findObjects: StoreOperation<'findObjects'> = async (db, { objects: names, job, heldBy, partial }) => {
  const allowed = heldBy === undefined ? names : await findHeld(db.query, names, heldBy);
  const objects = await findStored(db.query, allowed);
  if (job !== undefined && objects.length > 0) {
    const found = objects.map(({ sha256 }) => sha256);
    await db.query(referSql, [found, job]);
  }
  if (partial !== true) return { objects };
  const [upload] = await db.query<{ key: string; pages: number }>(
    `update objects set touched_at = ${nowMs} where not sealed and key = (
       select key from objects where sha256 = $1 and not sealed and not doubted order by pages desc limit 1)
     returning key, pages`,
    [names[0]],
  );
  return { objects, ...(upload && { partial: upload }) };
};

/**
 * Adds references from a job to objects. Locks the job, so that no other transaction deletes it at the same time. Such a deletion would not
 * delete the new references.
 */
const referSql = `
  with job as (select no from jobs where id = $2 for key share)
  insert into job_objects (job_no, sha256) select no, unnest($1::text[]) from job on conflict do nothing`;

/**
 * Stores a page. The row of the copy is written before its first bytes, so that the retention finds the bytes of every abandoned upload.
 * @throws Fault STORE_UNAVAILABLE if the upload was deleted, or completed by another client. The client can then start again.
 */
export async function putObjectPage(
  db: Database,
  storage: ObjectStorage,
  { key, page, confirmed, sha256 }: StoreRequest<'putObjectPage'>,
  raw: Uint8Array,
): StoreReply<'putObjectPage'> {
  checkPage(raw);
  if (page === 0)
    await db.query('insert into objects (key, sha256) values ($1, $2) on conflict do nothing', [key, sha256 ?? null]);
  if (page % confirmPages === 0) {
    const open = await db.query(
      `update objects set pages = greatest(pages, $2), touched_at = ${nowMs} where key = $1 and not sealed returning 1`,
      [key, confirmed],
      'confirm-pages',
    );
    if (open.length === 0) throw new Fault('STORE_UNAVAILABLE', 'the upload of an object has ended; send it again');
  }
  await storage.put(key, page, raw);
  return {};
}

export async function sealObject(
  db: Database,
  storage: ObjectStorage,
  { key, sha256, bytes, files, job }: StoreRequest<'sealObject'>,
): StoreReply<'sealObject'> {
  await storage.seal?.(key);
  const outcome = await db.runTransaction(async (query) => {
    // Two uploads of the same object may end at the same time. With this lock, the second upload finds the copy that the first upload has
    // stored.
    await query('select pg_advisory_xact_lock(hashtextextended($1, 0))', [sha256]);
    if (job !== undefined) await query(referSql, [[sha256], job]);
    // Record that the existing copies are in use again, so that the retention does not delete them.
    const copies = await query<ObjectRow>(
      `update objects set touched_at = ${nowMs} where sha256 = $1 and sealed returning key, doubted`,
      [sha256],
    );
    const good = copies.find(({ doubted }) => !doubted);
    if (good !== undefined) {
      if (good.key !== key) await discard(query, [key]);
      return 'sealed';
    }
    const sealed = await query(
      `update objects set sealed = true, doubted = false, sha256 = $2, bytes = $3, files = $4, pages = $5, touched_at = ${nowMs}
       where key = $1 and not sealed returning 1`,
      [key, sha256, bytes, files ?? null, Math.ceil(bytes / limits.pageBytesMax)],
    );
    if (sealed.length === 0) return 'incomplete';
    await discard(
      query,
      copies.map((copy) => copy.key),
    );
    return 'sealed';
  });
  return { outcome };
}

/**
 * Moves copies of objects from the table `objects` to `gone_objects`. {@link deleteObjects} later deletes their bytes. A copy that was
 * already deleted is added to `gone_objects` again, because its upload may have stored more bytes since then.
 */
async function discard(query: Query, keys: readonly string[]): Promise<void> {
  if (keys.length === 0) return;
  await query(
    `with gone as (delete from objects where key = any($1))
     insert into gone_objects select unnest($1::text[]) on conflict do nothing`,
    [keys],
  );
}

export async function readObjectPage(
  storage: ObjectStorage,
  { key, page }: StoreRequest<'readObjectPage'>,
): StoreReply<'readObjectPage'> {
  const raw = await storage.get(key, page);
  return { body: { found: raw !== undefined }, raw: raw ?? new Uint8Array() };
}

export const doubtObject: StoreOperation<'doubtObject'> = async (db, { key }) => {
  await db.query('update objects set doubted = true where key = $1', [key]);
  return {};
};

/** Time for which the objects of a deleted job are kept (ms). Another job may have found one of them, and may not refer to it yet. */
const deletedGraceMs = 30_000;

/**
 * Lets the objects and the bundle of a job expire soon. {@link deleteObjects} still keeps those that another job refers to. The next request
 * that finds such an object restores its full lifetime.
 */
export async function expireObjects(query: Query, no: number): Promise<void> {
  await query(
    `with owned as (
       select key from objects where sealed and sha256 in (
         select sha256 from job_objects where job_no = $1 union all select code from jobs where no = $1) order by key for update)
     update objects set touched_at = least(touched_at, ${nowMs} - ${limits.objectKeptMs - deletedGraceMs})
     where key in (select key from owned)`,
    [no],
  );
}

/** Time after which an unfinished upload is deleted if it is damaged or if a newer upload has copied its pages (ms). */
const discardedMs = 600_000;

/** Maximum number of rows that one statement deletes. */
const batchMax = 500;

/**
 * Deletes objects to which no job refers, and unfinished uploads, if they were not used for `limits.objectKeptMs`. Some unfinished uploads
 * are deleted earlier (see {@link discardedMs}). Each upload has a new random key, so a later upload of the same object is not affected.
 */
export async function deleteObjects(db: Database, storage: ObjectStorage, stop?: AbortSignal): Promise<void> {
  const due = `touched_at < ${nowMs} - case when doubted and not sealed then ${discardedMs} else ${limits.objectKeptMs} end`;
  // The age is checked again when a row is locked, because a request may have used the object since the first check.
  const moveSql = `
    with gone as (
      delete from objects where ${due} and key in (
        select key from objects o where ${due} and (not sealed or (
          not exists (select from job_objects where sha256 = o.sha256) and not exists (select from jobs where code = o.sha256)))
        limit ${batchMax}) returning key)
    insert into gone_objects select key from gone on conflict do nothing returning 1`;
  while (stop?.aborted !== true && (await db.query(moveSql)).length === batchMax);
  for (const { key } of await db.query<{ key: string }>('select key from gone_objects')) {
    if (stop?.aborted === true) return;
    await storage.delete(key);
    await db.query('delete from gone_objects where key = $1', [key]);
  }
}
