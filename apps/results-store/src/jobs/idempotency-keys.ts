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

/**
 * Returns the `owner` of the row with which a tenant stores a key that another tenant of the user had first. The first one has a row with the
 * name of the user, and only its job names the tenant. No name of a user contains a space.
 */
export const toTenantOwner = ({ owner }: IdempotencyKey, tenant = ''): string => `${owner} ${tenant}`;

/**
 * Reads and locks the idempotency key of a tenant, so that neither the key nor its job can be deleted until the transaction ends. It also
 * locks the row of another tenant that had the key first. So no concurrent submission can take that row while this one takes its own.
 */
export async function lockKey(
  query: Query,
  key: IdempotencyKey,
  tenant: string | undefined,
): Promise<{ readonly held: IdempotencyKeyRow | undefined; readonly isOfOtherTenant: boolean }> {
  const rows = await query<IdempotencyKeyRow & { readonly is_other: boolean }>(
    sql`select job, digest, j.state, j.id is not null and j.tenant is distinct from ${tenant ?? null} as is_other
     from submission_keys k left join jobs j on j.id = k.job
     where k.owner in (${key.owner}, ${toTenantOwner(key, tenant)}) and key = ${key.key} order by k.owner for update of k`,
  );
  return { held: rows.findLast((row) => !row.is_other), isOfOtherTenant: rows.some((row) => row.is_other) };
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
