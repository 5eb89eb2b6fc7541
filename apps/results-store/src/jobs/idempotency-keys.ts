import type { JobState, IdempotencyKey } from '@das/contracts';
import { type KeyQuery, compareKey } from '@das/store-core';
import type { JobId } from '@das/kernel';
import type { Query } from '../database/database.service.js';
import { sql } from '../database/sql.js';

export interface IdempotencyKeyRow {
  readonly job: JobId;
  readonly state: JobState | null;
  readonly digest: string | null;
}

/** Reads and locks an idempotency key, so that neither the key nor its job can be deleted until the transaction ends. */
export async function lockKey(query: Query, { owner, key }: IdempotencyKey): Promise<IdempotencyKeyRow | undefined> {
  const [row] = await query<IdempotencyKeyRow>(
    sql`select job, digest, (select state from jobs where id = k.job) as state
     from submission_keys k where owner = ${owner} and key = ${key} for update of k`,
  );
  return row;
}

export function compareStoredKey(held: IdempotencyKeyRow | undefined, ask: KeyQuery): ReturnType<typeof compareKey> {
  const known = held && {
    job: held.job,
    state: held.state ?? undefined,
    digest: held.digest ?? undefined,
  };
  return compareKey(known, ask);
}

/** Stores the digest of a complete upload. The caller must hold the lock on the job. */
export async function sealKey(query: Query, job: JobId, digest: string): Promise<void> {
  await query(sql`update submission_keys set digest = ${digest} where job = ${job}`);
}
