import {
  Fault,
  type ReplyOf,
  type RequestOf,
  type reportCorruptObject,
  type findObjects,
  type hashObject,
  limits,
  type putObjectPage,
  type readObjectPage,
  type sealObject,
} from '@das/contracts';
import { type ObjectStorage, holdPage } from '@das/objects';
import { checkPage } from '@das/store-core';
import { Inject, Injectable } from '@nestjs/common';
import type { TypedReply } from '@das/messaging';
import { Database } from '../database/database.service.js';
import { nowMs, sql } from '../database/sql.js';
import { checkUpload, findDamaged } from './damaged-copies.js';
import { findHeld, findUsable } from './object-access.js';
import { discard, findStored, insertReferences } from './object-rows.js';
import { OBJECT_STORAGE } from './object-storage.module.js';
import { ObjectEntity } from './object.entity.js';

/**
 * Number of pages after which the progress of an upload is saved. A client that continues an interrupted upload sends again only the pages
 * after the last saved one.
 */
const confirmPages = 8;

/** Stores files and code bundles by their digest. The database lists the copies, and the object storage has their bytes. */
@Injectable()
export class ObjectsRepository {
  constructor(
    private readonly db: Database,
    @Inject(OBJECT_STORAGE) private readonly storage: ObjectStorage,
  ) {}

  async findObjects({
    objects: names,
    job,
    heldBy,
    user,
    partial,
  }: RequestOf<typeof findObjects>): Promise<ReplyOf<typeof findObjects>> {
    const held = heldBy === undefined ? names : await findHeld(this.db.query, names, heldBy);
    const allowed = user === undefined ? held : await findUsable(this.db.query, held, user);
    const objects = await findStored(this.db.query, allowed);
    if (job !== undefined && objects.length > 0) {
      const found = objects.map(({ sha256 }) => sha256);
      await this.db.query(insertReferences(job, found));
    }
    if (partial !== true) return { objects };
    const [upload] = await this.db.query<{ key: string; pages: number }>(
      sql`update objects set touched_at = ${nowMs} where not sealed and key = (
       select key from objects where sha256 = ${names[0]} and not sealed and not doubted order by pages desc limit 1)
     returning key, pages`,
    );
    return { objects, ...(upload && { partial: upload }) };
  }

  /**
   * Stores a page. The row of the copy is written before its first bytes, so that the retention finds the bytes of every abandoned upload.
   * @throws Fault STORE_UNAVAILABLE if the upload was deleted, or completed by another client. The client can then start again.
   */
  putObjectPage(request: RequestOf<typeof putObjectPage>, raw: Uint8Array): Promise<ReplyOf<typeof putObjectPage>> {
    return holdPage(raw, () => this.#putHeldPage(request, raw));
  }

  async hashObject({ key }: RequestOf<typeof hashObject>): Promise<ReplyOf<typeof hashObject>> {
    return { digest: await this.storage.hash?.(key) };
  }

  /** Completes an upload. Only the right bytes prove that a worker has an object, because any worker can guess a digest. */
  async sealObject(request: RequestOf<typeof sealObject>): Promise<ReplyOf<typeof sealObject>> {
    const { key, sha256, bytes, job, verify } = request;
    await this.storage.seal?.(key);
    if (verify !== true || (await checkUpload(this.storage, { key, sha256, bytes }))) return this.#sealChecked(request);
    // If the request is a repetition, the store may have deleted the upload as a second copy.
    const held = job === undefined ? [] : await findStored(this.db.query, await findHeld(this.db.query, [sha256], job));
    return { outcome: held.some(({ doubted }) => doubted !== true) ? 'sealed' : 'incomplete' };
  }

  async readObjectPage({
    key,
    page,
  }: RequestOf<typeof readObjectPage>): Promise<TypedReply<ReplyOf<typeof readObjectPage>>> {
    const raw = await this.storage.get(key, page);
    return { body: { found: raw !== undefined }, raw: raw ?? new Uint8Array() };
  }

  async reportCorruptObject({
    key,
  }: RequestOf<typeof reportCorruptObject>): Promise<ReplyOf<typeof reportCorruptObject>> {
    await this.db.withEntityManager((entities) => entities.update(ObjectEntity, { key }, { doubted: true }));
    const isDiscarded = await this.db.runTransaction(async (query) => {
      const nameless = await query(
        sql`select 1 from objects where key = ${key} and not sealed and sha256 is null for update`,
      );
      if (nameless.length > 0) await discard(query, [key]);
      return nameless.length > 0;
    });
    if (isDiscarded) await this.storage.delete(key);
    return {};
  }

  async #putHeldPage(
    { key, page, confirmed, sha256, job }: RequestOf<typeof putObjectPage>,
    raw: Uint8Array,
  ): Promise<ReplyOf<typeof putObjectPage>> {
    checkPage(raw);
    // A node that has missed the end of its job still sends pages after the retention has deleted the row.
    if (page === 0 || job !== undefined)
      await this.db.query(
        sql`insert into objects (key, sha256, job) select ${key}::text, ${sha256}::text, ${job}::text
       where not exists (select from gone_objects where key = ${key}) on conflict do nothing`,
      );
    if (page % confirmPages === 0) {
      const open = await this.db.query(
        sql`update objects set pages = greatest(pages, ${confirmed}), touched_at = ${nowMs} where key = ${key} and not sealed returning 1`,
      );
      if (open.length === 0) throw new Fault('STORE_UNAVAILABLE', 'the upload of an object has ended; send it again');
    } else await this.#checkNotSealed(key);
    await this.storage.put(key, page, raw);
    return {};
  }

  /** Each reader of an object knows its key, also a worker. It must not be able to change the object. */
  async #checkNotSealed(key: string): Promise<void> {
    const sealed = await this.db.query(sql`select 1 from objects where key = ${key} and sealed`);
    if (sealed.length > 0) throw new Fault('STORE_UNAVAILABLE', 'the upload of an object has ended; send it again');
  }

  async #sealChecked({
    key,
    sha256,
    bytes,
    files,
    job,
    user,
  }: RequestOf<typeof sealObject>): Promise<ReplyOf<typeof sealObject>> {
    const added = user === undefined ? [] : [user];
    const damaged = await findDamaged(this.db.query, this.storage, sha256);
    const outcome = await this.db.runTransaction(async (query) => {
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
}
