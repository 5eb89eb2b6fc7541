import { type BlockHead, limits } from '@das/contracts';
import {
  type ItemBlock,
  checkBlock,
  checkKeptResults,
  createPart,
  sliceRows,
  decideAppend,
  decideRestart,
  decideSeal,
  takeItemsPage,
  pages,
  formatRestartNote,
} from '@das/store';
import { MoreThan } from 'typeorm';
import type { Database, Query } from '../database/database.js';
import { BlockEntity } from '../database/entities.js';
import { inline, nowMs, raw, sql } from '../database/sql.js';
import { createOutputInsert } from '../tables/output-rows.js';
import { pack, unpack } from '../tables/pack.js';
import type { BlockCache } from '../tables/block-cache.js';
import { type FactsRow, findJob, findRecord, lockJob, createStateEvent } from '../tables/job-rows.js';
import { createEventInsert } from '../tables/event-rows.js';
import type { StoreOperation, StoreReply, StoreRequest } from './operation.js';
import { findInput } from './retries.js';
import { createPartKey, openJson, openPartOfAttempt, createOpenInsert } from '../tables/part-rows.js';
import { sealKey } from '../tables/submission-keys.js';

const headColumns = sql`no, from_item as "from", to_item as "to", digest`;

export const appendBlock: StoreOperation<'appendBlock'> = async (db, request, lines) => {
  const { block, attempt } = request;
  checkBlock(block, lines);
  const stored = await pack(lines);
  return db.runTransaction(async (query) => {
    const job = await lockJob(query, request.job, 'no key update');
    const blocks = sql`select ${headColumns} from blocks where job_no = ${job.no} and generation = ${request.generation}`;
    const heads = await query<BlockHead>(
      sql`(${blocks} and no = ${block.no}) union all (${blocks} order by no desc limit 1)`,
    );
    const outcome = decideAppend({
      job,
      request,
      stored: heads.find((head) => head.no === block.no),
      blocks: Math.max(-1, ...heads.map((head) => head.no)) + 1,
      part: attempt && (await openPartOfAttempt(query, job.no, attempt)),
    });
    if (outcome === 'stored')
      await query(sql`
        with moved as (update jobs set items = ${block.to}, touched_at = ${nowMs} where no = ${job.no})
        insert into blocks (job_no, generation, no, from_item, to_item, bytes, packed, digest, data)
        values (${job.no}, ${job.generation}, ${block.no}, ${block.from}, ${block.to}, ${lines.length}, ${stored.packed},
          ${block.digest}, ${Buffer.from(stored.data)})`);
    if (outcome === 'stored') await referToObjects(query, job, request.objects);
    // A repeated block shows that a slow upload is still active, so the upload must not be deleted as abandoned.
    if (outcome === 'same' && job.state === 'submitted')
      await query(sql`update jobs set touched_at = ${nowMs} where no = ${job.no}`);
    return { outcome };
  });
};

async function referToObjects(query: Query, { no }: FactsRow, objects: readonly string[] | undefined): Promise<void> {
  if (objects !== undefined)
    await query(
      sql`insert into job_objects (job_no, sha256) select ${no}, unnest(${objects}::text[]) on conflict do nothing`,
    );
}

export const keepResults: StoreOperation<'keepResults'> = async (db, request, bytes) => {
  const { rows = [], gaps = [], totals } = request;
  const data = await Promise.all(sliceRows(rows, bytes).map(pack));
  return db.runTransaction(async (query) => {
    const job = await lockJob(query, request.job, 'no key update');
    checkKeptResults(job);
    const outputs = rows.flatMap((row, i) => (data[i] ? { job, row, failed: false, data: data[i] } : []));
    if (outputs.length > 0) await query(sql`${createOutputInsert(outputs)} on conflict do nothing`);
    const parts = gaps.map(({ from, to }) => createPart('map', from, to, 0));
    const open = parts.map((part) => openJson(createPartKey(job.no, job.generation, part), part));
    if (open.length > 0) await query(createOpenInsert(open));
    await referToObjects(query, job, request.objects);
    const { cut, kept } = totals ?? job;
    await query(sql`update jobs set cut = ${cut}, kept = ${kept}, touched_at = ${nowMs} where no = ${job.no}`);
    return {};
  });
};

export const sealJob: StoreOperation<'sealJob'> = (db, request) =>
  db.runTransaction(async (query) => {
    const job = await lockJob(query, request.job, 'update');
    const decision = decideSeal(job, request);
    if (decision === 'seal') {
      await seal(query, job);
      if (request.digest !== undefined) await sealKey(query, request.job, request.digest);
    }
    const record = await findRecord(query, request.job);
    return { outcome: decision === 'jobEnded' ? decision : 'sealed', ...(record && { job: record }) };
  });

/** Makes the items final and starts the job. The caller must hold the lock on the job's row. */
export async function seal(query: Query, job: FactsRow): Promise<void> {
  await query(sql`update jobs set sealed = true, state = 'running' where no = ${job.no}`);
  await query(createEventInsert(job.id, [createStateEvent(job.id, job.now, 'running', job.generation)]));
}

export const restartSplit: StoreOperation<'restartSplit'> = (db, { attempt, reason }) =>
  db.runTransaction(async (query) => {
    const job = await lockJob(query, attempt.job, 'update');
    return restart(query, job, attempt, reason);
  });

/**
 * Starts a new generation of a job's items. Deletes the items, parts and output of the job, and creates a new `split` part. The caller must
 * have locked the job's row for update.
 */
export async function restart(
  query: Query,
  job: FactsRow,
  attempt: StoreRequest<'restartSplit'>['attempt'],
  reason: string,
): StoreReply<'restartSplit'> {
  const part = await openPartOfAttempt(query, job.no, attempt);
  const decision = decideRestart(job, part, attempt.attempt, attempt.generation);
  if (decision.outcome !== 'restarted') return { outcome: decision.outcome };
  const { generation, part: split } = decision;
  for (const table of ['open_parts', 'parts', 'outputs', 'staged_outputs', 'blocks'])
    await query(sql`delete from ${raw(table)} where job_no = ${job.no}`);
  await query(
    sql`update jobs set generation = ${generation}, state = 'splitting', sealed = false, items = 0, cut = 0 where no = ${job.no}`,
  );
  await query(createOpenInsert([openJson(createPartKey(job.no, generation, split), split)]));
  const restarted = createStateEvent(job.id, job.now, 'splitting', generation);
  const note = { event: 'note' as const, job: job.id, at: job.now, message: formatRestartNote(generation, reason) };
  await query(createEventInsert(job.id, [note, restarted]));
  return { outcome: 'restarted', generation };
}

/**
 * Maximum number of blocks that are read for one page of items. Four blocks of the normal size fill a page. If the blocks are smaller, the
 * page can be shorter than its maximum size.
 */
const blocksPerReadMax = 6;

interface HeadRow {
  readonly no: number;
  readonly from: number;
  readonly to: number;
}

export async function readItems(
  db: Database,
  cache: BlockCache,
  request: StoreRequest<'readItems'>,
): StoreReply<'readItems'> {
  const { from, to, generation } = request;
  const job = await findJob(db.query, request.job);
  const input = await findInput(db.query, job);
  const heads = await db.query<HeadRow>(
    sql`select no, from_item as "from", to_item as "to" from blocks
     where job_no = ${input.no} and generation = ${generation === job.generation ? input.generation : 0} and to_item > ${from}
     order by to_item limit ${inline(blocksPerReadMax)}`,
  );
  const wanted = heads.filter((head) => head.from < to);
  const blocks = await withBytes(db, cache, input.no, input.generation, wanted);
  const page = takeItemsPage(blocks, from, to, limits.pageBytesMax);
  return { body: { from, to: page.to }, raw: Buffer.concat(page.pieces) };
}

/** Returns the blocks with their uncompressed bytes. Blocks never change within a generation, so they are cached for later requests. */
async function withBytes(
  db: Database,
  cache: BlockCache,
  jobNo: number,
  generation: number,
  heads: readonly HeadRow[],
): Promise<ItemBlock[]> {
  const name = (no: number) => `${jobNo}/${generation}/${no}`;
  const known = new Map(heads.map(({ no }) => [no, cache.get(name(no))]));
  const missing = heads.filter(({ no }) => !known.get(no)).map(({ no }) => no);
  if (missing.length > 0) {
    const rows = await db.query<{ no: number; packed: boolean; data: Buffer }>(
      sql`select no, packed, data from blocks where job_no = ${jobNo} and generation = ${generation} and no = any(${missing}::int[])`,
    );
    for (const row of rows) known.set(row.no, cache.put(name(row.no), await unpack(row)));
  }
  return heads.flatMap(({ no, from, to }) => {
    const bytes = known.get(no);
    return bytes ? [{ from, to, bytes }] : [];
  });
}

export const listBlocks: StoreOperation<'listBlocks'> = async (db, { job: id, generation, after }) => {
  const job = await findJob(db.query, id);
  const input = await findInput(db.query, job);
  const rows = await db.useEntities((entities) =>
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
};
