import type { ClusterClient } from '@das/api-client';
import { type JobView, api } from '@das/contracts';
import { withWaitNotes } from '../client/wait-notes.js';
import type { Context } from '../context.js';
import { UsageError } from '../core/parse.js';

/**
 * Returns the ID of the job that `last` means for the command `path`. It is the newest job of the current folder, or else the newest of all.
 * @throws UsageError, and the errors of requests.
 */
export async function resolveLast(context: Context, path: string): Promise<string> {
  const client = await context.createClient();
  const { cwd } = context.io;
  const finding = path === 'retry' ? findResubmitted(client, cwd) : findShown(client, cwd);
  return (await withWaitNotes({ client }, finding)).id;
}

const findNewest = async (client: ClusterClient, filter: { once?: boolean; folder?: string }) =>
  (await client.call(api.listJobs, { ...filter, limit: 1 })).jobs[0];

const findShown = async (client: ClusterClient, folder: string): Promise<JobView> =>
  (await findNewest(client, { folder })) ?? client.call(api.getJob, { job: 'last' });

/**
 * Skips the commands of `das exec`, because people use them to examine a failure. Refuses the job of another folder, because its resubmission
 * would change files that the person does not have in mind.
 */
async function findResubmitted(client: ClusterClient, folder: string): Promise<JobView> {
  const own = await findNewest(client, { once: false, folder });
  if (own !== undefined) return own;
  const other = await findNewest(client, { once: false });
  if (other === undefined)
    throw new UsageError('there is no job to retry; `last` skips the commands of `das exec`', {
      hint: 'start a job with das run SCRIPT',
    });
  const place = other.folder === undefined ? 'has no folder' : `belongs to ${other.folder}`;
  throw new UsageError(`this folder has no job to retry; the newest job, ${other.id} (${other.name}), ${place}`, {
    hint: `to retry that job, run das retry ${other.id}`,
  });
}
