import {
  type BlockHead,
  type ReplyOf,
  type RequestOf,
  type appendBlock,
  type keepResults,
  requireReadable,
  type restartSplit,
  type sealJob,
} from '@das/contracts';
import {
  checkBlock,
  checkKeptResults,
  createPart,
  decideAppend,
  decideSeal,
  mayStartBlock,
  needsAdmission,
  sliceRows,
  startOnlyPart,
  toOpenPart,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { compress } from '../database/compression.js';
import { Database, type Query, type WriteAtCommit } from '../database/database.service.js';
import { nowMs, sql } from '../database/sql.js';
import { sealKey } from '../jobs/idempotency-keys.js';
import { type QuotasRow, quotasColumn, toStoredQuota } from '../jobs/quota-rows.js';
import {
  type FactsRow,
  type RecordRow,
  findRecord,
  lockJob,
  recordColumns,
  requireRow,
  toJobRecord,
} from '../jobs/job-rows.js';
import { seal } from '../jobs/move-job.js';
import { createOutputInsert } from '../outputs/output-rows.js';
import { createOpenInsert, toOpenPartJson, findPartOfAttempt } from '../parts/part-rows.js';
import { restart } from '../parts/restart-split.js';
import { currentTermSql } from '../terms/term-rows.js';

const headColumns = sql`no, from_item as "from", to_item as "to", digest`;

/** Stores the items of jobs in blocks, until the input is complete. */
@Injectable()
export class InputsRepository {
  constructor(private readonly db: Database) {}

  async appendBlock(request: RequestOf<typeof appendBlock>, lines: Uint8Array): Promise<ReplyOf<typeof appendBlock>> {
    const { block, attempt } = request;
    checkBlock(block, lines);
    const stored = await compress(lines);
    return this.db.runTransaction(async (query, writeAtCommit) => {
      // Both statements share a round trip. The second one runs after the lock is granted, so it sees all earlier changes.
      const [job, row] = await Promise.all([
        lockJob(query, request.job, 'no key update'),
        readStartRow(query, request),
      ]);
      // Most blocks of an open job follow the last one. They need no stored block for the decision.
      const isNext = request.isOpen === true && block.from === job.items;
      const heads = isNext ? [] : await readHeads(query, job, request);
      const outcome = decideAppend({
        job,
        request,
        stored: heads.find((head) => head.no === block.no),
        blocks: Math.max(-1, ...heads.map((head) => head.no)) + 1,
        part: attempt && (await findPartOfAttempt(query, job.no, attempt)),
      });
      if (outcome === 'stored')
        writeAtCommit(
          sql`
        with moved as (update jobs set items = ${block.to}, touched_at = ${nowMs}, added_at = ${nowMs} where no = ${job.no})
        insert into blocks (job_no, generation, no, from_item, to_item, bytes, compressed, digest, data)
        values (${job.no}, ${job.generation}, ${block.no}, ${block.from}, ${block.to}, ${lines.length}, ${stored.compressed},
          ${block.digest}, ${Buffer.from(stored.data)})`,
          'changesRows',
        );
      if (outcome === 'stored') await referToObjects(query, job, request.objects);
      // A repeated block shows that the client is still active, so its job must not be deleted or cancelled as abandoned.
      if (outcome === 'same') writeAtCommit(sql`update jobs set touched_at = ${nowMs} where no = ${job.no}`);
      if (request.isOpen !== true) return { outcome };
      if (outcome !== 'stored') return { outcome, items: job.items };
      return { outcome, items: block.to, ...(row && startBlock(writeAtCommit, job, row, request)) };
    });
  }

  async keepResults(request: RequestOf<typeof keepResults>, bytes: Uint8Array): Promise<ReplyOf<typeof keepResults>> {
    const { rows = [], gaps = [], totals, inDoubt } = request;
    const data = await Promise.all(sliceRows(rows, bytes).map(compress));
    return this.db.runTransaction(async (query) => {
      const job = await lockJob(query, request.job, 'no key update');
      checkKeptResults(job);
      const outputs = rows.flatMap((row, i) => (data[i] ? { job, row, failed: false, data: data[i] } : []));
      if (outputs.length > 0) await query(sql`${createOutputInsert(outputs)} on conflict do nothing`);
      const parts = gaps.map(({ from, to }) => createPart('map', from, to, 0));
      const open = parts.map((part) => toOpenPartJson(job, part));
      if (open.length > 0) await query(createOpenInsert(open));
      await referToObjects(query, job, request.objects);
      if (inDoubt !== undefined) {
        const { spec } = requireRow(request.job, await findRecord(query, request.job));
        await query(sql`update jobs set spec = ${JSON.stringify({ ...spec, inDoubt })} where no = ${job.no}`);
      }
      const { cut, kept } = totals ?? job;
      await query(sql`update jobs set cut = ${cut}, kept = ${kept}, touched_at = ${nowMs} where no = ${job.no}`);
      return {};
    });
  }

  sealJob(request: RequestOf<typeof sealJob>): Promise<ReplyOf<typeof sealJob>> {
    return this.db.runTransaction(async (query) => {
      const job = await lockJob(query, request.job, 'update');
      const decision = decideSeal(job, request);
      if (decision === 'seal') {
        await seal(query, job);
        await query(sql`update jobs set touched_at = ${nowMs} where no = ${job.no}`);
        if (request.digest !== undefined) await sealKey(query, request.job, request.digest);
      }
      const record = await findRecord(query, request.job);
      return { outcome: decision === 'seal' ? 'sealed' : decision, ...(record && { job: record }) };
    });
  }

  restartSplit({ attempt, reason }: RequestOf<typeof restartSplit>): Promise<ReplyOf<typeof restartSplit>> {
    return this.db.runTransaction(async (query) => {
      const job = await lockJob(query, attempt.job, 'update');
      return restart(query, job, attempt, reason);
    });
  }
}

/** Returns the stored block with the number of the new one, and the last stored block. */
function readHeads(query: Query, job: FactsRow, { generation, block }: RequestOf<typeof appendBlock>) {
  const blocks = sql`select ${headColumns} from blocks where job_no = ${job.no} and generation = ${generation}`;
  return query<BlockHead>(sql`(${blocks} and no = ${block.no}) union all (${blocks} order by no desc limit 1)`);
}

type StartRow = RecordRow & QuotasRow & { readonly term: number; readonly hasOpenPart: boolean };

/** Reads what {@link startBlock} needs, if the request names a node. */
async function readStartRow(
  query: Query,
  { job, startOn }: RequestOf<typeof appendBlock>,
): Promise<StartRow | undefined> {
  if (startOn === undefined) return undefined;
  const [row] = await query<StartRow>(
    sql`select ${recordColumns}, ${currentTermSql} as term, ${quotasColumn},
       exists (select from open_parts where job_no = j.no and generation = j.generation) as "hasOpenPart"
     from jobs j where id = ${job}`,
  );
  return row;
}

/** Assigns the new item of an open job to the node that the request names, if the rules permit it. `row` precedes the new block. */
function startBlock(
  writeAtCommit: WriteAtCommit,
  { no, generation, cut }: FactsRow,
  row: StartRow,
  { block, startOn }: RequestOf<typeof appendBlock>,
): Pick<ReplyOf<typeof appendBlock>, 'job' | 'started'> {
  if (startOn === undefined || cut !== block.from) return {};
  const job = { ...requireReadable(toJobRecord(row)), items: block.to };
  const isHeld = (row.quotas ?? []).some((quota) => needsAdmission(toStoredQuota(quota), row.now));
  if (!mayStartBlock({ ...job, hasOpenPart: row.hasOpenPart, needsAdmission: isHeld }, block)) return {};
  const part = startOnlyPart('map', startOn, row.term, row.now, block.from);
  writeAtCommit(sql`with made as (${createOpenInsert([toOpenPartJson({ no, generation }, part)])})
    update jobs set cut = ${block.to} where no = ${no}`);
  return { job: { ...job, cut: block.to }, started: { term: row.term, part: toOpenPart(part) } };
}

async function referToObjects(query: Query, { no }: FactsRow, objects: readonly string[] | undefined): Promise<void> {
  if (objects !== undefined)
    await query(
      sql`insert into job_objects (job_no, sha256) select ${no}, unnest(${objects}::text[]) on conflict do nothing`,
    );
}
