import type { ClusterClient } from '@das/api-client';
import type { HostView } from '@das/ssh';
import { findSupervisedHome, hasHosts } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import type { JobHosts, WantedHosts } from './job-hosts.js';

/**
 * Connects the wanted hosts and the saved ones. Returns undefined if the job has no host.
 * The caller must close the result. @throws UsageError.
 */
export async function openJobHosts(
  context: Context,
  client: ClusterClient,
  wanted: WantedHosts,
): Promise<JobHosts | undefined> {
  if (wanted.named === undefined && !hasHosts(findSupervisedHome(client))) return undefined;
  return (await import('./job-hosts.js')).JobHosts.open(context, client, wanted);
}

/** Returns the hosts of the cluster, if this machine supervises it. Never rejects. */
export async function listOwnHosts(context: Context, client: ClusterClient): Promise<readonly HostView[]> {
  const home = findSupervisedHome(client);
  if (home === undefined || !hasHosts(home)) return [];
  return (await import('./node-commands.js')).listHosts(context, home);
}
