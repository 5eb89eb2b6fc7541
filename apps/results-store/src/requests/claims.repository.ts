import { type AttemptRef, nodeIdSchema } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type ClaimVerdict, type StoredClaim, mayCommit } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { encodePartKind } from '../database/codes.js';
import { Database } from '../database/database.service.js';
import { type Sql, inline, sql } from '../database/sql.js';
import { fromOpenPartRow, openPartColumns, toPartKey } from '../parts/part-rows.js';
import type { OpenPartEntity } from '../parts/part.entity.js';

/** Time after the end of a job for which its nodes can still write its log, and fetch its objects for another job (ms). */
const endedGraceMs = 60_000;
const isRecent = sql`(finished_at is null or finished_at > (extract(epoch from now()) * 1000)::bigint - ${inline(endedGraceMs)})`;

/** Compares what a worker claims in a request with the stored attempts. */
@Injectable()
export class ClaimsRepository {
  constructor(private readonly db: Database) {}

  /** Returns whether a claim of a node is true. */
  async checkClaim(node: string, claim: StoredClaim): Promise<ClaimVerdict> {
    // The name becomes part of a regular expression.
    if (!nodeIdSchema.safeParse(node).success) return 'false';
    if ('attempt' in claim) return checkAttempt(this.db, node, claim.attempt);
    if ('ran' in claim) return (await findPart(this.db, claim.ran, matchAttempt(node))).verdict;
    if ('recent' in claim) return checkRecent(this.db, claim.recent);
    if ('uses' in claim) return checkUse(this.db, node, claim.uses);
    const { runs: job, item } = claim;
    if (item !== undefined && (await checkRuns(this.db, node, job, selectPartOfItem(item))) === 'true') return 'true';
    return checkRuns(this.db, node, job, matchAttempt(node));
  }
}

async function checkRecent(db: Database, job: JobId): Promise<ClaimVerdict> {
  return (await db.query(sql`select from jobs where id = ${job} and ${isRecent}`)).length > 0 ? 'true' : 'false';
}

/** Returns whether the node has or had an attempt of a recent job that uses the object or the code. */
async function checkUse(db: Database, node: string, digest: string): Promise<ClaimVerdict> {
  const jobs = await db.query(
    sql`select from jobs j
       where ${isRecent}
         and (code = ${digest} or exists (
           select from job_objects where sha256 = ${digest} and job_no = any(array[j.no, j.input_of] || j.results_of)))
         and (exists (select from open_parts p where p.job_no = j.no and ${matchAttempt(node)})
           or exists (select from parts p where p.job_no = j.no and ${matchAttempt(node)}))
       limit 1`,
  );
  return jobs.length > 0 ? 'true' : 'false';
}

/** Selects the open part that can contain the item. It reads one row, whereas a job on a large cluster has 100,000 open parts. */
const selectPartOfItem = (item: number): Sql =>
  sql`p.generation = j.generation and p.kind = ${inline(encodePartKind('map'))} and p.from_item <= ${item} order by p.from_item desc limit 1`;

/** Returns whether the node may commit one of the selected open parts of the job. */
async function checkRuns(db: Database, node: string, job: JobId, selection: Sql): Promise<ClaimVerdict> {
  const rows = await db.query<OpenPartEntity | { attempts: null }>(
    sql`select ${openPartColumns} from jobs j
       left join lateral (select ${openPartColumns} from open_parts p where p.job_no = j.no and ${selection}) p on true
       where j.id = ${job}`,
  );
  if (rows.length === 0) return 'obsolete';
  const parts = rows.flatMap((row) => (row.attempts === null ? [] : [fromOpenPartRow(row)]));
  const runs = parts.some((part) => part.attempts.some((one) => one.node === node && mayCommit(part, one.attempt)));
  return runs ? 'true' : 'false';
}

/** Matches the beginning of a stored attempt: its number and its node. The cheaper first condition excludes the parts of other nodes. */
const matchAttempt = (node: string, attempt?: number): Sql =>
  sql`p.attempts like ${`%"${node}"%`} and p.attempts ~ ${`\\[${attempt ?? '\\d+'},"${node}",`}`;

async function checkAttempt(db: Database, node: string, attempt: AttemptRef): Promise<ClaimVerdict> {
  const key = toPartKey(0, attempt.generation, attempt.part);
  if (key === undefined) return 'false';
  const condition = sql`p.generation = ${key.generation} and p.kind = ${key.kind} and p.from_item = ${key.from_item} and p.to_item = ${key.to_item}
    and p.tries = ${key.tries} and ${matchAttempt(node, attempt.attempt)}`;
  const { verdict, generation } = await findPart(db, attempt.job, condition);
  return attempt.generation < generation ? 'obsolete' : verdict;
}

/** Searches open and ended parts in one statement, so that it also finds a part that ends at this moment. */
async function findPart(
  db: Database,
  job: JobId,
  condition: Sql,
): Promise<{ verdict: ClaimVerdict; generation: number }> {
  const [row] = await db.query<{ found: boolean; generation: number }>(
    sql`select generation, exists (select from open_parts p where p.job_no = j.no and ${condition})
       or exists (select from parts p where p.job_no = j.no and ${condition}) as found from jobs j where id = ${job}`,
  );
  if (row === undefined) return { verdict: 'obsolete', generation: 0 };
  return { verdict: row.found ? 'true' : 'false', generation: row.generation };
}
