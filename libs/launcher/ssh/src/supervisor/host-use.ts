/* Finds out whether the node of a host may restart. */
import type { ClusterClient } from '@das/api-client';
import { type JobView, api, listWantedHosts, rowLimits } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { findNode } from './admission.js';
import type { HostRecord } from './host-records.js';

/** A node reports its load once a second. After this time, its latest report is newer than the question (ms). */
const freshLoadMs = 1_500;

/** Returns the jobs that have not ended. @throws the errors of the client. */
export async function listOpenJobs(client: ClusterClient): Promise<JobView[]> {
  const { rows } = await client.call(api.listJobRows, { state: 'running,waiting', limit: rowLimits.rowsMax });
  return Promise.all(rows.map(({ id }) => client.call(api.getJob, { job: id })));
}

/** Returns the IDs of the open jobs that may run on a host. @throws the errors of the client. */
export async function listJobsOf(client: ClusterClient, { name, saved }: HostRecord): Promise<string[]> {
  const mayUse = (job: JobView): boolean =>
    saved !== undefined || listWantedHosts(job).includes(name) || job.placement?.name?.includes(name) === true;
  return (await listOpenJobs(client)).filter(mayUse).map(({ id }) => id);
}

/**
 * Returns whether a host has unfinished items. Its load can still count those of a job that has just ended, whereas the states of jobs are
 * current. @throws the errors of the client.
 */
export async function isBusy(
  { client, clock }: { client: ClusterClient; clock: Clock },
  record: HostRecord,
): Promise<boolean> {
  if ((await listJobsOf(client, record)).length === 0) return false;
  await sleep(clock, freshLoadMs);
  const { running = 0, queued = 0 } = (await findNode(client, record.name)) ?? {};
  return running + queued > 0;
}
