import type { ClusterClient } from '@das/api-client';
import { api, isJobEnded } from '@das/contracts';
import { type Clock, succeeds } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { ClusterAccount, ManifestFolder } from '@das/local-workspaces';
import { tidyManifests } from '@das/file-service';
import { findJob, stopAbandonedJobs, toEnding } from './abandoned-jobs.js';

/** Time for which the manifests of other jobs may delay the end of a command (ms). */
const tidyMs = 2_000;
/** Interval at which a process in the background looks for such jobs (ms). */
export const tidyEveryMs = 5_000;

/**
 * Stops the jobs whose client has exited, and erases the variables of those that have ended. `except` is the workspace of the caller's own job.
 * @throws file system errors, and the errors of requests.
 */
export async function tidyJobs(
  client: ClusterClient,
  manifests: ManifestFolder,
  { cluster, database, user }: ClusterAccount,
  except?: string,
): Promise<void> {
  const signal = AbortSignal.timeout(tidyMs);
  const findState = async (job: string) => {
    const view = await findJob({ client, signal }, job);
    if (view === undefined) return 'deleted';
    return isJobEnded(view.state) ? toEnding(view, client.clock.now()) : 'open';
  };
  await stopAbandonedJobs({ client, manifests, signal });
  await tidyManifests(manifests, { cluster, database, user, findState }, client.clock.now(), except);
}

/** Like {@link tidyJobs}, for a caller without a manifest of its own. It sends no request unless a manifest has variables. */
export async function tidyOpenJobs(client: ClusterClient, manifests: ManifestFolder): Promise<void> {
  if ((await manifests.list('open')).length === 0) return;
  await tidyJobs(client, manifests, await client.call(api.getJobDefaults, {}, { signal: AbortSignal.timeout(tidyMs) }));
}

/**
 * Stops each job soon after the death of its client, and erases the variables of each job soon after its end. Resolves after the signal and
 * a last check. Never throws, because the next check continues the work.
 */
export async function keepJobsTidy(
  { clock, connect }: { readonly clock: Clock; readonly connect: () => Promise<ClusterClient> },
  manifests: ManifestFolder,
  stop: AbortSignal,
): Promise<void> {
  while (!stop.aborted) {
    await sleep(clock, tidyEveryMs, stop);
    if ((await manifests.list('open')).length > 0)
      await succeeds(connect().then((client) => tidyOpenJobs(client, manifests)));
  }
}
