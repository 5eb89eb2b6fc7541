import { JoinedNode, findSupervisor, isAlive, readState, signalProcess } from '@das/supervisor';
import type { Context } from '../../context.js';
import { parseRelayOptions } from '../up/relay-options.js';
import type { StartOptions } from '../up/up-options.js';
import { recallCluster } from './enrol.js';

/**
 * `das join URL` without an invitation: saves the new address of the cluster. Returns true if a supervisor runs the node already.
 * @throws StartError if `url` does not lead to the cluster of this home; CredentialError if the node was removed.
 */
export async function followCluster(context: Context<StartOptions>, home: string, url: string): Promise<boolean> {
  const { options, io, clock } = context;
  const access = { home, clock, env: io.env, ...parseRelayOptions(options) };
  await new JoinedNode(await recallCluster(context, home), access).move(url);
  if (!(await findSupervisor(home))) return false;
  for (const { process } of (await readState(home))?.nodes ?? [])
    if (process && (await isAlive(process))) signalProcess(process.pid, 'SIGTERM');
  await context.print({ url }, `the node of this machine restarts, and connects to ${url}`);
  return true;
}
