import { type AttemptRef, nodeIdSchema } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type ClaimVerdict, type StoredClaim, mayCommit } from '@das/store';
import type { Database } from '../../database/database.js';
import type { OpenPartEntity } from '../../database/entities.js';
import { type Sql, sql } from '../../database/sql.js';
import { openPart, toPartKey } from '../../tables/part-rows.js';

/** Returns whether a claim of a node is true. */
export async function checkClaim(db: Database, node: string, claim: StoredClaim): Promise<ClaimVerdict> {
  // The name becomes part of a regular expression.
  if (!nodeIdSchema.safeParse(node).success) return 'false';
  if ('attempt' in claim) return checkAttempt(db, node, claim.attempt);
  if ('ran' in claim) return (await findPart(db, claim.ran, matchAttempt(node))).verdict;
  const rows = await db.query<OpenPartEntity | { attempts: null }>(
    sql`select p.* from jobs j left join open_parts p on p.job_no = j.no and ${matchAttempt(node)} where j.id = ${claim.runs}`,
  );
  if (rows.length === 0) return 'obsolete';
  const parts = rows.flatMap((row) => (row.attempts === null ? [] : [openPart(row)]));
  const runs = parts.some((part) => part.attempts.some((one) => one.node === node && mayCommit(part, one.attempt)));
  return runs ? 'true' : 'false';
}

/** Matches the beginning of a stored attempt: its number and its node. */
const matchAttempt = (node: string, attempt?: number): Sql => sql`p.attempts ~ ${`\\[${attempt ?? '\\d+'},"${node}",`}`;

async function checkAttempt(db: Database, node: string, attempt: AttemptRef): Promise<ClaimVerdict> {
  const key = toPartKey(0, attempt.generation, attempt.part);
  if (key === undefined) return 'false';
  const condition = sql`p.generation = ${key.g} and p.kind = ${key.k} and p.from_item = ${key.f} and p.to_item = ${key.t}
    and p.tries = ${key.r} and ${matchAttempt(node, attempt.attempt)}`;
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
