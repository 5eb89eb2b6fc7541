import { Fault, type StoredObject, limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type ObjectStorage, holdPage } from '@das/objects';
import { checkPage } from '@das/store-core';
import { Any, type EntityManager } from 'typeorm';
import { type Database, type Query, waitForStandbySql } from '../database/database.service.js';
import { GoneObjectEntity, type JobEntity, ObjectEntity } from '../entities.js';
import { type Sql, inline, nowMs, sql } from '../database/sql.js';
import type { StoreOperation, StoreReply, StoreRequest } from '../operations/operation.js';
import { checkUpload, findDamaged } from './damaged-copies.js';
import { findHeld, findUsable } from './object-access.js';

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
const selectCopies = (names: readonly string[]): Sql => sql`
  select distinct on (sha256) key, sha256, bytes, files, doubted,
    touched_at < (extract(epoch from now()) * 1000)::bigint - ${inline(touchMs)} as unused,
    (${waitForStandbySql}) as confirmed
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

export const findObjects: StoreOperation<'findObjects'> = async (
  db,
  { objects: names, job, heldBy, user, partial },
) => {
  const held = heldBy === undefined ? names : await findHeld(db.query, names, heldBy);
  const allowed = user === undefined ? held : await findUsable(db.query, held, user);
  const objects = await findStored(db.query, allowed);
  if (job !== undefined && objects.length > 0) {
    const found = objects.map(({ sha256 }) => sha256);
    await db.query(insertReferences(job, found));
  }
  if (partial !== true) return { objects };
  const [upload] = await db.query<{ key: string; pages: number }>(
    sql`update objects set touched_at = ${nowMs} where not sealed and key = (
       select key from objects where sha256 = ${names[0]} and not sealed and not doubted order by pages desc limit 1)
     returning key, pages`,
  );
  return { objects, ...(upload && { partial: upload }) };
};

/**
 * Adds references from a job to objects. Locks the job, so that no other transaction deletes it at the same time. Such a deletion would not
 * delete the new references.
 */
const insertReferences = (job: JobId, names: readonly string[]): Sql => sql`
  with job as (select no from jobs where id = ${job} for key share)
  insert into job_objects (job_no, sha256) select no, unnest(${names}::text[]) from job on conflict do nothing`;

/**
 * Stores a page. The row of the copy is written before its first bytes, so that the retention finds the bytes of every abandoned upload.
 * @throws Fault STORE_UNAVAILABLE if the upload was deleted, or completed by another client. The client can then start again.
 */
export const putObjectPage: typeof putHeldPage = (db, storage, request, raw) =>
  holdPage(raw, () => putHeldPage(db, storage, request, raw));

async function putHeldPage(
  db: Database,
  storage: ObjectStorage,
  { key, page, confirmed, sha256, job }: StoreRequest<'putObjectPage'>,
  raw: Uint8Array,
): StoreReply<'putObjectPage'> {
  checkPage(raw);
  // A node that has missed the end of its job still sends pages after the retention has deleted the row.
  if (page === 0 || job !== undefined)
    await db.query(
      sql`insert into objects (key, sha256, job) select ${key}::text, ${sha256}::text, ${job}::text
       where not exists (select from gone_objects where key = ${key}) on conflict do nothing`,
    );
  if (page % confirmPages === 0) {
    const open = await db.query(
      sql`update objects set pages = greatest(pages, ${confirmed}), touched_at = ${nowMs} where key = ${key} and not sealed returning 1`,
    );
    if (open.length === 0) throw new Fault('STORE_UNAVAILABLE', 'the upload of an object has ended; send it again');
  } else await checkNotSealed(db, key);
  await storage.put(key, page, raw);
  return {};
}

/** Each reader of an object knows its key, also a worker. It must not be able to change the object. */
async function checkNotSealed(db: Database, key: string): Promise<void> {
  const sealed = await db.query(sql`select 1 from objects where key = ${key} and sealed`);
  if (sealed.length > 0) throw new Fault('STORE_UNAVAILABLE', 'the upload of an object has ended; send it again');
}

/** Completes an upload. Only the right bytes prove that a worker has an object, because anybody can guess a digest. */
export async function sealObject(
  db: Database,
  storage: ObjectStorage,
  request: StoreRequest<'sealObject'>,
): StoreReply<'sealObject'> {
  const { key, sha256, bytes, job, verify } = request;
  await storage.seal?.(key);
  if (verify !== true || (await checkUpload(storage, { key, sha256, bytes }))) return sealChecked(db, storage, request);
  // If the request is a repetition, the store may have deleted the upload as a second copy.
  const held = job === undefined ? [] : await findStored(db.query, await findHeld(db.query, [sha256], job));
  return { outcome: held.some(({ doubted }) => doubted !== true) ? 'sealed' : 'incomplete' };
}

async function sealChecked(
  db: Database,
  storage: ObjectStorage,
  { key, sha256, bytes, files, job, user }: StoreRequest<'sealObject'>,
): StoreReply<'sealObject'> {
  const added = user === undefined ? [] : [user];
  const damaged = await findDamaged(db.query, storage, sha256);
  const outcome = await db.runTransaction(async (query) => {
    // Two uploads of the same object may end at the same time. With this lock, the second upload finds the copy that the first upload has
    // stored.
    await query(sql`select pg_advisory_xact_lock(hashtextextended(${sha256}, 0))`);
    if (job !== undefined) await query(insertReferences(job, [sha256]));
    // Record that the existing copies are in use again, so that the retention does not delete them.
    const copies = await query<Pick<ObjectEntity, 'key' | 'users'>>(
      sql`update objects set touched_at = ${nowMs}, users = array(select distinct unnest(users || ${added}::text[]))
       where sha256 = ${sha256} and sealed returning key, users`,
    );
    if (copies.some((copy) => !damaged.has(copy.key))) {
      // The key of a stored object is no upload, so the caller cannot delete that object.
      const stored = await query(sql`select 1 from objects where key = ${key} and sealed`);
      if (stored.length === 0) await discard(query, [key]);
      return 'sealed';
    }
    const sealed = await query(
      sql`update objects set sealed = true, doubted = false, sha256 = ${sha256}, bytes = ${bytes}, files = ${files},
         pages = ${Math.ceil(bytes / limits.pageBytesMax)}, users = ${copies[0]?.users ?? added}, touched_at = ${nowMs}
       where key = ${key} and not sealed returning 1`,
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
    sql`with gone as (delete from objects where key = any(${keys}))
     insert into gone_objects select unnest(${keys}::text[]) on conflict do nothing`,
  );
}

export async function readObjectPage(
  storage: ObjectStorage,
  { key, page }: StoreRequest<'readObjectPage'>,
): StoreReply<'readObjectPage'> {
  const raw = await storage.get(key, page);
  return { body: { found: raw !== undefined }, raw: raw ?? new Uint8Array() };
}

export async function doubtObject(
  db: Database,
  storage: ObjectStorage,
  { key }: StoreRequest<'doubtObject'>,
): StoreReply<'doubtObject'> {
  await db.useEntities((entities) => entities.update(ObjectEntity, { key }, { doubted: true }));
  const isDiscarded = await db.runTransaction(async (query) => {
    const nameless = await query(
      sql`select 1 from objects where key = ${key} and not sealed and sha256 is null for update`,
    );
    if (nameless.length > 0) await discard(query, [key]);
    return nameless.length > 0;
  });
  if (isDiscarded) await storage.delete(key);
  return {};
}

/** Time for which the objects of a deleted job are kept (ms). Another job may have found one of them, and may not refer to it yet. */
const deletedGraceMs = 30_000;

/**
 * Lets the objects and the bundle of a job expire soon. {@link deleteObjects} still keeps those that another job refers to. The next request
 * that finds such an object restores its full lifetime.
 */
export async function expireObjects(entities: EntityManager, { no, code }: JobEntity): Promise<void> {
  const owned = await lockCopies(entities)
    .where('sealed and sha256 in (select sha256 from job_objects where job_no = :no union all select :code)', {
      no,
      code,
    })
    .orderBy('copy.key')
    .getMany();
  const touched_at = () => `least(touched_at, ${nowMs.text} - ${limits.objectKeptMs - deletedGraceMs})`;
  await entities.update(ObjectEntity, { key: Any(owned.map(({ key }) => key)) }, { touched_at });
}

const lockCopies = (entities: EntityManager) =>
  entities.createQueryBuilder(ObjectEntity, 'copy').setLock('pessimistic_write');

/** Time after which an unfinished upload is deleted if it is damaged or if a newer upload has copied its pages (ms). */
const discardedMs = 600_000;

/** Maximum number of rows that one statement deletes. */
const batchMax = 500;

/**
 * Deletes objects to which no job refers, and unfinished uploads, if they were not used for `limits.objectKeptMs`. Some unfinished uploads
 * are deleted earlier (see {@link discardedMs}), and those of a job end with it.
 * Each upload has a new random key, so a later upload of the same object is not affected.
 */
export async function deleteObjects(db: Database, storage: ObjectStorage, stop?: AbortSignal): Promise<void> {
  while (stop?.aborted !== true && (await db.changeEntities(discardUnused)) === batchMax);
  for (const { key } of await db.useEntities((entities) => entities.find(GoneObjectEntity))) {
    if (stop?.aborted === true) return;
    await storage.delete(key);
    await db.useEntities((entities) => entities.delete(GoneObjectEntity, { key }));
  }
}

/** Returns the number of discarded copies. Postgres checks the age again when it has locked a row, because a request may have used it. */
async function discardUnused(entities: EntityManager, query: Query): Promise<number> {
  const unused = await lockCopies(entities)
    .where(
      `case when job is not null and not sealed then not exists (select from jobs where id = copy.job and finished_at is null)
      else touched_at < ${nowMs.text} - case when doubted and not sealed then ${discardedMs} else ${limits.objectKeptMs} end end`,
    )
    .andWhere(
      `(not sealed or not exists (select from job_objects where sha256 = copy.sha256)
      and not exists (select from jobs where code = copy.sha256))`,
    )
    .limit(batchMax)
    .getMany();
  await discard(
    query,
    unused.map(({ key }) => key),
  );
  return unused.length;
}
