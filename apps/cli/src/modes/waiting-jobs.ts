import { isJobEnded } from '@das/contracts';
import { succeeds } from '@das/kernel';
import { ClientWatch, ManifestFolder } from '@das/local-workspaces';
import { findJob, stopAbandonedJobs } from '@das/workspace-client';
import { CliClient } from '../client/cli-client.js';
import type { Context } from '../context.js';

/** Time limit for the list of the waiting jobs (ms). */
const listMs = 3_000;
/** Time limit for the end of abandoned jobs (ms). */
const stopMs = 20_000;

/** Returns a context whose client first stops the jobs that have lost their own client. So no command shows such a job as running. */
export function withoutAbandonedJobs(context: Context): Context {
  let stopping: Promise<unknown> | undefined;
  const createClient: Context['createClient'] = async () => {
    const client = await context.createClient();
    const own = { client, manifests: new ManifestFolder(context.io.env), signal: AbortSignal.timeout(stopMs) };
    // The command reports an outage itself.
    await (stopping ??= succeeds(stopAbandonedJobs(own)));
    return client;
  };
  return { ...context, createClient };
}

/**
 * Returns a note for each detached job of the cluster in the home that waits for the person. With `isStopping`, all of them will.
 * Never throws, because the cluster may not respond.
 */
export async function listWaitingJobs(context: Context, isStopping: boolean): Promise<string[]> {
  try {
    const manifests = new ManifestFolder(context.io.env);
    const detached = (await manifests.readOpenManifests()).filter(({ isDetached }) => isDetached);
    const client = detached.length === 0 ? undefined : await context.createClient();
    if (!(client instanceof CliClient) || client.endpoint.home === undefined) return [];
    const watch = new ClientWatch(manifests, context.clock);
    const signal = AbortSignal.timeout(listMs);
    const notes = detached.map(async (manifest) => {
      const waits = manifest.job !== undefined && (isStopping || (await watch.observe(manifest)) !== 'present');
      const view = waits ? await findJob({ client, signal }, manifest.job) : undefined;
      return view === undefined || isJobEnded(view.state)
        ? []
        : [`job ${view.id} waits; to continue it, run: das job resume ${view.id}`];
    });
    return (await Promise.all(notes)).flat();
  } catch {
    return [];
  }
}
