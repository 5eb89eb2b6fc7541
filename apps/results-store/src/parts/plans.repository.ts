import type { ReplyOf, RequestOf, advanceJob, savePlan } from '@das/contracts';
import { type JobId, type PartId } from '@das/kernel';
import { type SaveDecision, type StoredPart, decideAdvance, decideSave, listOmitted } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { encodePartKind } from '../database/codes.js';
import { Database, type Query, type WriteAtCommit } from '../database/database.service.js';
import { sql, toTable } from '../database/sql.js';
import { createFitUpsert } from '../jobs/job-node-rows.js';
import { type FactsRow, findRecord, lockJobs, requireRow } from '../jobs/job-rows.js';
import { countParts, hasDoneItem, moveJobs } from '../jobs/move-job.js';
import { lockTerm } from '../terms/term-rows.js';
import {
  type FoundPart,
  type PartKey,
  createOpenInsert,
  createOpenUpdate,
  createPartKey,
  findEndedParts,
  lockOpenParts,
  toOpenPartJson,
  toPartKey,
} from './part-rows.js';
import { writeRepeats } from './repeat-rows.js';

/** Stores the decisions of the leader: its parts and attempts, and the next state of a job. */
@Injectable()
export class PlansRepository {
  constructor(private readonly db: Database) {}

  savePlan(request: RequestOf<typeof savePlan>): Promise<ReplyOf<typeof savePlan>> {
    return this.db.runTransaction(async (query, writeAtCommit) => {
      const named = groupParts(request);
      const [term, jobs] = await Promise.all([lockTerm(query), lockJobs(query, [...named.keys()], 'no key update')]);
      if (term !== request.leaderRef.term) return { outcome: 'staleTerm', term, stale: [] };
      const parts = await lockNamedParts(query, jobs, named);
      const decided = [...named.keys()].map((id) => {
        const job = jobs.get(id);
        const mine = new Map(parts.get(job?.no ?? 0)?.map(({ part }) => [part.part, part]));
        return { id, job, decision: decideSave({ id, job, parts: mine, request, now: job?.now ?? 0 }) };
      });
      const writing = decided.flatMap(({ job, decision }) => (job ? [{ job, decision }] : []));
      writeActs(writeAtCommit, writing);
      for (const { job, decision } of writing)
        if (decision.repeats.length > 0) await writeRepeats(query, writeAtCommit, job, decision.repeats);
      const fits = (request.fits ?? []).flatMap(({ job, ...fit }) => {
        const no = jobs.get(job)?.no;
        return no === undefined ? [] : [{ no, ...fit }];
      });
      if (fits.length > 0) writeAtCommit(createFitUpsert(fits));
      return { outcome: 'saved', term, ...listOmitted(decided) };
    });
  }

  advanceJob(request: RequestOf<typeof advanceJob>): Promise<ReplyOf<typeof advanceJob>> {
    return this.db.runTransaction(async (query, writeAtCommit) => {
      const [term, jobs] = await Promise.all([lockTerm(query), lockJobs(query, [request.job], 'update')]);
      if (term !== request.leaderRef.term) return { outcome: 'staleTerm' };
      const job = requireRow(request.job, jobs.get(request.job));
      const done = request.unlessDone === true && (await hasDoneItem(query, job));
      const decided = decideAdvance(job, { ...(await countParts(query, job)), done }, request);
      if (decided.to) moveJobs(writeAtCommit, [job], decided.to, decided.failure);
      const rows = decided.parts.map((part) => toOpenPartJson(job, part));
      if (rows.length > 0) writeAtCommit(createOpenInsert(rows));
      const record = await findRecord(query, request.job);
      return { outcome: decided.outcome, ...(record && { job: record }) };
    });
  }
}

/** Returns the parts that the request names, grouped by job. The value of each part is its generation. */
function groupParts(request: RequestOf<typeof savePlan>): Map<JobId, Map<PartId, number>> {
  const named = new Map<JobId, Map<PartId, number>>();
  const addJob = (job: JobId) => named.get(job) ?? named.set(job, new Map()).get(job);
  for (const { job } of [...request.cuts, ...(request.fits ?? [])]) addJob(job);
  for (const { job, part, generation } of [...request.parts, ...request.attempts, ...request.ended])
    addJob(job)?.set(part, generation);
  return named;
}

/** Returns the parts by job. Locks the open parts. The ended parts need no lock, because they never change. */
async function lockNamedParts(
  query: Query,
  jobs: ReadonlyMap<JobId, FactsRow>,
  named: ReadonlyMap<JobId, ReadonlyMap<PartId, number>>,
): Promise<ReadonlyMap<number, readonly FoundPart[]>> {
  const keys = [...jobs.values()].flatMap((job) =>
    [...(named.get(job.id) ?? [])].flatMap(([part, generation]) => {
      const key = generation === job.generation ? toPartKey(job.no, generation, part) : undefined;
      // A `map` part that begins at or after `job.cut` does not exist yet, so it needs no query. The lock on the job ensures that no other
      // transaction creates the part. This is the most frequent case.
      return key && !(key.kind === mapCode && key.from_item >= job.cut) ? [key] : [];
    }),
  );
  const open = keys.length > 0 ? await lockOpenParts(query, keys) : [];
  const has = new Set(
    open.map(({ jobNo: no, generation, part }) => formatKey(createPartKey({ no, generation }, part))),
  );
  const settled = await findEndedParts(
    query,
    keys.filter((key) => !has.has(formatKey(key))),
  );
  return Map.groupBy([...open, ...settled], ({ jobNo }) => jobNo);
}

const mapCode = encodePartKind('map');
const formatKey = (key: PartKey): string => `${key.job_no} ${key.kind} ${key.from_item} ${key.to_item} ${key.tries}`;

/** Writes all accepted changes to parts and jobs in one statement. */
function writeActs(writeAtCommit: WriteAtCommit, writing: readonly { job: FactsRow; decision: SaveDecision }[]): void {
  const collectRows = (pick: (decision: SaveDecision) => readonly StoredPart[]) =>
    writing.flatMap(({ job, decision }) => pick(decision).map((part) => toOpenPartJson(job, part)));
  const inserted = collectRows(({ inserted }) => inserted);
  const updated = collectRows(({ updated }) => updated);
  const cuts = writing.flatMap(({ job, decision: { cut } }) => (cut === job.cut ? [] : [{ no: job.no, cut }]));
  if (inserted.length + updated.length + cuts.length === 0) return;
  writeAtCommit(
    sql`with made as (${createOpenInsert(inserted)}), changed as (${createOpenUpdate(updated)})
     update jobs set cut = x.cut from ${toTable(cuts, 'no int, cut bigint')} where jobs.no = x.no`,
    'changesRows',
  );
}
