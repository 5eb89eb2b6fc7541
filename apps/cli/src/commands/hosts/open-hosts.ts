import type { ClusterClient } from '@das/api-client';
import { findSupervisedHome, hasHosts } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import { type HostOptions, namesHosts } from './host-options.js';
import type { JobHosts } from './job-hosts.js';

/**
 * Connects the hosts of `-S`, the saved hosts, and the hosts with these `names`. Returns undefined if the job has no host.
 * The caller must close the result. @throws UsageError.
 */
export async function openJobHosts(
  context: Context<HostOptions>,
  client: ClusterClient,
  { names = [], mayAsk = true }: { readonly names?: readonly string[] | undefined; readonly mayAsk?: boolean } = {},
): Promise<JobHosts | undefined> {
  if (!namesHosts(context.options) && !hasHosts(findSupervisedHome(client))) return undefined;
  return (await import('./job-hosts.js')).JobHosts.open(context, client, names, mayAsk);
}
