import { clusterToken } from '@das/contracts';
import type pg from 'pg';

/** Number of jobs that are in memory at the same time. */
const jobsPerFetch = 100;

/** Returns the encrypted variables of a job for the new key, or undefined if they cannot be read. */
export type Reseal = (job: string, sealedEnv: string) => string | undefined;

/**
 * Ends the access of all tokens, invitations, sessions and nodes of a stopped cluster, and encrypts the variables of its jobs again, in one
 * transaction. The next start stores the new token of the cluster. Returns the number of jobs whose variables cannot be read.
 */
export async function replaceStoredSecrets(db: pg.Client, reseal: Reseal, now: number): Promise<number> {
  await db.query('begin');
  await db.query('delete from sessions; delete from nodes');
  await db.query('delete from tokens where id = $1', [clusterToken.id]);
  await db.query('update tokens set revoked_at = $1 where revoked_at is null', [Math.floor(now)]);
  let unreadable = 0;
  for await (const { id, sealedEnv } of listSealedJobs(db)) {
    const resealed = sealedEnv === null ? undefined : reseal(id, sealedEnv);
    if (resealed === undefined) unreadable += 1;
    else await db.query('update jobs set spec = replace(spec, $2, $3) where id = $1', [id, sealedEnv, resealed]);
  }
  await db.query('commit');
  return unreadable;
}

async function* listSealedJobs(db: pg.Client): AsyncGenerator<{ id: string; sealedEnv: string | null }> {
  await db.query(`declare sealed cursor for select id, spec from jobs where spec like '%"sealedEnv"%'`);
  for (;;) {
    const { rows } = await db.query<{ id: string; spec: string }>(`fetch ${jobsPerFetch} from sealed`);
    if (rows.length === 0) return;
    for (const { id, spec } of rows) {
      const sealedEnv = readSealedEnv(spec);
      if (sealedEnv !== undefined) yield { id, sealedEnv };
    }
  }
}

/** Returns null for a damaged job, which must not keep the old secrets valid. */
function readSealedEnv(spec: string): string | null | undefined {
  try {
    const { sealedEnv } = JSON.parse(spec) as { sealedEnv?: unknown };
    return sealedEnv === undefined || typeof sealedEnv === 'string' ? sealedEnv : null;
  } catch {
    return null;
  }
}
