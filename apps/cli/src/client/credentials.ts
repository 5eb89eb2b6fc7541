import { type Credentials, listRunningProcesses, resolveHome } from '@das/supervisor';
import type { Context } from '../context.js';
import { createClusterUnknownError } from '../errors.js';
import type { CliClient } from './cli-client.js';
import { listOwnNodes } from './own-nodes.js';

/**
 * Returns the output of `das open --credentials`. Starts the local cluster if necessary, but sends no token to a node.
 * @throws NoClusterError if no cluster runs and none may be started.
 */
export async function describeCredentials(context: Context): Promise<Credentials> {
  const { options, io } = context;
  const { endpoint } = (await context.createClient()) as CliClient;
  const { urls, token, ca, home } = endpoint;
  if (urls.length === 0) throw createClusterUnknownError(home);
  const local = home && { home: home.path, processes: await listRunningProcesses(resolveHome(options, io)) };
  return { urls, token, ca, ownNodes: await listOwnNodes(endpoint, options, io), ...local };
}
