import { type ReplyOf, type RequestOf, limits, type listBlocks, type readBlob, type readItems } from '@das/contracts';
import { type ItemBlock, pages, takeItemsPage } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { MoreThan } from 'typeorm';
import type { TypedReply } from '@das/messaging';
import { decompress } from '../database/compression.js';
import { Database } from '../database/database.service.js';
import { inline, sql } from '../database/sql.js';
import { findJob, requireData } from '../jobs/job-rows.js';
import { findInput } from '../jobs/resubmissions.js';
import { BlobEntity } from '../objects/blob.entity.js';
import { BlockCache } from './block-cache.js';
import { BlockEntity } from './block.entity.js';

/** Maximum number of blocks that are read for one page of items. Each block of an open job may contain only one small item. */
const blocksPerReadMax = 500;

interface HeadRow {
  /** The job that has the input, and its generation. */
  readonly jobNo: number;
  readonly generation: number;
  readonly no: number;
  readonly from: number;
  readonly to: number;
  readonly bytes: number;
}

/** Reads the items and the script of a job. */
@Injectable()
export class ItemsRepository {
  readonly #cache = new BlockCache();
  readonly #searches = new Map<string, Promise<HeadRow[]>>();

  constructor(private readonly db: Database) {}

  /** Reads one chunk of a script. */
  async readBlob({ digest, chunk }: RequestOf<typeof readBlob>): Promise<TypedReply<ReplyOf<typeof readBlob>>> {
    const [chunks, blob] = await this.db.withEntityManager(async (entities) => [
      await entities.countBy(BlobEntity, { digest }),
      await entities.findOneBy(BlobEntity, { digest, chunk }),
    ]);
    return { body: { found: blob !== null, chunks }, raw: blob === null ? new Uint8Array() : await decompress(blob) };
  }

  async listBlocks({ job: id, generation, after }: RequestOf<typeof listBlocks>): Promise<ReplyOf<typeof listBlocks>> {
    const job = requireData(id, await findJob(this.db.query, id));
    const input = await findInput(this.db.query, job);
    const rows = await this.db.withEntityManager((entities) =>
      entities.find(BlockEntity, {
        select: { no: true, from_item: true, to_item: true, digest: true, bytes: true },
        where: {
          job_no: input.no,
          generation: generation === job.generation ? input.generation : 0,
          no: MoreThan(after),
        },
        order: { no: 'ASC' },
        take: pages.blocksMax + 1,
      }),
    );
    const blocks = rows.map(({ no, from_item: from, to_item: to, digest, bytes }) => ({ no, from, to, digest, bytes }));
    return { blocks: blocks.slice(0, pages.blocksMax), more: blocks.length > pages.blocksMax };
  }

  async readItems(request: RequestOf<typeof readItems>): Promise<TypedReply<ReplyOf<typeof readItems>>> {
    return readPage(this.db, this.#cache, request, await this.#search(request));
  }

  /** Small parts that start together usually lie in one block, so one search finds it for all. */
  async #search(request: RequestOf<typeof readItems>): Promise<HeadRow[]> {
    const key = `${request.job} ${request.generation}`;
    const running = this.#searches.get(key);
    if (running === undefined) {
      const search = findHeads(this.db, request);
      this.#searches.set(key, search);
      return search.finally(() => this.#searches.delete(key));
    }
    const found = (await running.catch(() => [])).find(({ from, to }) => from <= request.from && request.to <= to);
    return found ? [found] : findHeads(this.db, request);
  }
}

function findHeads(db: Database, request: RequestOf<typeof readItems>): Promise<HeadRow[]> {
  const { from, to, generation } = request;
  const ofInput = sql`job_no = input.no and generation = input.generation`;
  return db.query<HeadRow>(
    sql`select input.no as "jobNo", input.generation, head.* from jobs j join jobs input on input.no = coalesce(j.input_of, j.no)
     cross join lateral (select no, from_item as "from", to_item as "to", bytes from blocks
       where ${ofInput} and to_item > ${from}
         and to_item <= coalesce((select min(to_item) from blocks where ${ofInput} and to_item >= ${to}), ${to})
       order by to_item limit ${inline(blocksPerReadMax)}) head
     where j.id = ${request.job} and j.generation = ${generation}::bigint and not j.has_only_log order by head."to"`,
  );
}

async function readPage(
  db: Database,
  cache: BlockCache,
  { job, from, to }: RequestOf<typeof readItems>,
  heads: readonly HeadRow[],
): Promise<TypedReply<ReplyOf<typeof readItems>>> {
  if (heads.length === 0) requireData(job, await findJob(db.query, job));
  // The first block does not count, because most of its items may come before `from`.
  let bytes = -(heads[0]?.bytes ?? 0);
  const wanted = heads.filter((head) => (bytes += head.bytes) - head.bytes < limits.pageBytesMax);
  const blocks = await withBytes(db, cache, wanted);
  const page = takeItemsPage(blocks, from, to, limits.pageBytesMax);
  return { body: { from, to: page.to }, raw: Buffer.concat(page.pieces) };
}

/** Returns the blocks with their uncompressed bytes. Blocks never change within a generation, so they are cached for later requests. */
async function withBytes(db: Database, cache: BlockCache, heads: readonly HeadRow[]): Promise<ItemBlock[]> {
  const { jobNo, generation } = heads[0] ?? { jobNo: 0, generation: 0 };
  const name = (no: number) => `${jobNo}/${generation}/${no}`;
  const known = new Map(heads.map(({ no }) => [no, cache.get(name(no))]));
  const missing = heads.filter(({ no }) => !known.get(no)).map(({ no }) => no);
  if (missing.length > 0) {
    const loaded = await cache.share(`${name(0)} ${missing.join()}`, async () => {
      const rows = await db.query<{ no: number; compressed: boolean; data: Buffer }>(
        sql`select no, compressed, data from blocks where job_no = ${jobNo} and generation = ${generation} and no = any(${missing}::int[])`,
      );
      const blocks = new Map<number, Uint8Array>();
      for (const row of rows) blocks.set(row.no, cache.put(name(row.no), await decompress(row)));
      return blocks;
    });
    for (const [no, bytes] of loaded) known.set(no, bytes);
  }
  return heads.flatMap(({ no, from, to }) => {
    const bytes = known.get(no);
    return bytes ? [{ from, to, bytes }] : [];
  });
}
