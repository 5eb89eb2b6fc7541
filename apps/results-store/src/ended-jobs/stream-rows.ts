import { createHash } from 'node:crypto';
import { Fault } from '@das/contracts';
import type { Query } from '../database/database.service.js';
import { sql } from '../database/sql.js';

/** The state of a user's stream. */
export interface Stream {
  /** Differs for each user and each database, and changes with a restore, after which the numbers can repeat. */
  readonly id: string;
  readonly deletedNo: number;
  readonly lastNo: number;
  readonly hasUnnumbered: boolean;
}

/** Returns an empty stream for a user without ended jobs. */
export async function readStream(query: Query, owner: string): Promise<Stream> {
  const [row] = await query<Omit<Stream, 'id'> & { identity: string | null }>(
    sql`select coalesce(max(deleted_no), 0) as "deletedNo", coalesce(max(last_no), 0) as "lastNo",
      exists (select from ended_jobs where owner = ${owner} and no is null) as "hasUnnumbered",
      (select id from database_identity) as identity
    from ended_job_streams where owner = ${owner}`,
  );
  const { identity, ...numbers } = row!;
  return { id: createHash('sha256').update(`${identity} ${owner}`).digest('hex').slice(0, 16), ...numbers };
}

/**
 * Locks a stream until the end of the transaction, and numbers its new rows. Only committed rows are visible here. So a job whose
 * transaction commits late gets a number behind all cursors that exist, and the transactions that end jobs need no common lock.
 */
export async function lockAndNumber(query: Query, owner: string): Promise<void> {
  await query(sql`select pg_advisory_xact_lock(hashtextextended(${`ended jobs of ${owner}`}, 0))`);
  await query(
    sql`with fresh as (
       select seq, row_number() over (order by seq) + coalesce((select last_no from ended_job_streams where owner = ${owner}), 0) as no
       from ended_jobs where owner = ${owner} and no is null),
     numbered as (update ended_jobs e set no = fresh.no from fresh where e.seq = fresh.seq)
     insert into ended_job_streams (owner, deleted_no, last_no) select ${owner}, 0, max(no) from fresh having count(*) > 0
     on conflict (owner) do update set last_no = excluded.last_no`,
  );
}

export const formatCursor = ({ id }: Stream, no: number): string => `${id}.${no}`;

const hint = 'continue with the cursor `oldest` to get all ended jobs that are still known, or with `now` to skip them';

/** Returns the number of the last job that the owner of a cursor has got. @throws Fault CURSOR_EXPIRED. */
export function resolveCursor(stream: Stream, cursor: string): number {
  if (cursor === 'oldest') return stream.deletedNo;
  if (cursor === 'now') return stream.lastNo;
  const [id, digits] = cursor.split('.');
  const no = Number(digits);
  if (id !== stream.id || no > stream.lastNo) {
    const message = 'the cursor belongs to another user or cluster, or the cluster has been restored from a backup';
    throw new Fault('CURSOR_EXPIRED', message, { field: 'after', hint });
  }
  if (no >= stream.deletedNo) return no;
  const message = `the cursor has expired: the cluster no longer knows ${stream.deletedNo - no} of the jobs that have ended since`;
  throw new Fault('CURSOR_EXPIRED', message, { field: 'after', hint });
}
