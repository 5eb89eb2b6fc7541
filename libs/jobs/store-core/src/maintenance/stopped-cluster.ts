import { clusterToken, parsePolicy } from '@das/contracts';
import type pg from 'pg';
import { storeApplication } from '../database/database-client.js';
import { now } from '../database/current-time.js';
import { MaintenanceError, checkHasCluster } from './session.js';

const dayMs = 86_400_000;
/** Time for which a restored cluster keeps jobs that had expired, so that the operator can fetch their results. */
const graceDays = 7;
/** The maximum of the policy `job-retention`. */
const retentionDaysMax = 3_650;

type Access = Record<'users' | 'nodes', string[]>;

/** @throws MaintenanceError unless the database belongs to a cluster, and no node of any machine uses it. */
export async function checkClusterIsStopped(db: pg.Client): Promise<void> {
  await checkHasCluster(db);
  const { rowCount } = await db.query(
    `select from pg_stat_activity where datname = current_database() and starts_with(application_name, $1)`,
    [storeApplication],
  );
  if (rowCount !== 0)
    throw new MaintenanceError('running nodes use this database, so nothing was changed', {
      hint: 'stop the nodes on every machine that has its DAS_DATABASE_URL, and repeat the command',
    });
}

/** Returns the names of the users with a valid token, and of the nodes that have joined with an invitation. */
export async function listAccess(db: pg.Client): Promise<Access> {
  const { rows } = await db.query<Access>(
    `select array(select distinct user_name from tokens
         where id <> $1 and node_role is null and revoked_at is null and (expires_at < ${now}) is not true order by 1) as users,
       array(select name from nodes where invitation is not null and removed_at is null order by 1) as nodes`,
    [clusterToken.id],
  );
  return rows[0]!;
}

/**
 * Raises the policy `job-retention` if the next start would delete jobs at once, as after the restore of an old backup. Returns the number
 * of these jobs with both values of the policy, or undefined if no job has expired.
 */
export async function keepExpiredJobs(db: pg.Client): Promise<{ jobs: number; from: string; to: string } | undefined> {
  const stored = await db.query<{ value: string }>(`select value from policies where name = 'job-retention'`);
  const from = stored.rows[0]?.value;
  if (from === undefined) return undefined;
  const { rows } = await db.query(
    `select count(*)::int as jobs, (${now} - min(finished_at))::float8 as "ageMs" from jobs where finished_at < ${now} - $1`,
    [parsePolicy({ 'job-retention': from }, 'job-retention')],
  );
  const { jobs, ageMs } = rows[0] as { jobs: number; ageMs: number };
  if (jobs === 0) return undefined;
  const to = `${Math.min(Math.ceil(ageMs / dayMs) + graceDays, retentionDaysMax)}d`;
  await db.query(`update policies set value = $1 where name = 'job-retention'`, [to]);
  return { jobs, from, to };
}

/** Removes the policy `alert-webhook`, so that a copy of a cluster sends no alerts. */
export async function forgetAlertWebhook(db: pg.Client): Promise<void> {
  await db.query(`delete from policies where name = 'alert-webhook'`);
}
