import { limits } from '@das/contracts';
import type { ObjectStorage } from '@das/objects';
import { Any, type EntityManager } from 'typeorm';
import type { Database, Query } from '../database/database.service.js';
import { nowMs } from '../database/sql.js';
import type { JobEntity } from '../jobs/job.entity.js';
import { discard } from '../objects/object-rows.js';
import { GoneObjectEntity, ObjectEntity } from '../objects/object.entity.js';

/** Time for which the objects of a deleted job are kept (ms). Another job may have found one of them, and may not refer to it yet. */
const deletedGraceMs = 30_000;

/**
 * Lets the objects and the bundles of jobs expire soon. {@link deleteObjects} still keeps those that another job refers to. The next request
 * that finds such an object restores its full lifetime. With `keepsLayer`, the layer of the bundle gets that lifetime at once, because the
 * next version of the application will need it (ADR 9).
 */
export async function expireObjects(
  entities: EntityManager,
  jobs: readonly JobEntity[],
  { keepsLayer }: { readonly keepsLayer: boolean },
): Promise<void> {
  if (jobs.length === 0) return;
  const numbers = jobs.map(({ no }) => no);
  const owned = await lockCopies(entities)
    .where(
      'sealed and sha256 in (select sha256 from job_objects where job_no = any(:numbers) union all select unnest(:codes::text[]))',
      {
        numbers,
        codes: [...new Set(jobs.map(({ code }) => code))],
      },
    )
    .orderBy('copy.key')
    .getMany();
  const soon = `least(touched_at, ${nowMs.text} - ${limits.objectKeptMs - deletedGraceMs})`;
  // Postgres cannot parse every specification as JSON. A parameter with the same text only keeps an object of its own job for a day.
  const isLayer = `(select bool_or(strpos(spec, '"layer":"' || objects.sha256) > 0) from jobs where no = any('{${numbers.join()}}'))`;
  const touched_at = () => (keepsLayer ? `case when ${isLayer} then ${nowMs.text} else ${soon} end` : soon);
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
  while (stop?.aborted !== true && (await db.runEntityTransaction(discardUnused)) === batchMax);
  for (const { key } of await db.withEntityManager((entities) => entities.find(GoneObjectEntity))) {
    if (stop?.aborted === true) return;
    await storage.delete(key);
    await db.withEntityManager((entities) => entities.delete(GoneObjectEntity, { key }));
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
