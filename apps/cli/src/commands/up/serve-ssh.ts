import { serveHosts, serveNode } from '@das/ssh';
import { type Cluster, readHomeCa } from '@das/supervisor';
import { CliClient } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import { findCopyWarning } from '../../output/cluster/copy-warning.js';
import { planPermit } from './node-settings.js';
import { runSupervised } from './up-detached.js';

/** The part of `das up` that connects to hosts. Resolves after the signal, when their nodes have stopped. */
export async function superviseHosts(context: Context, cluster: Cluster, stop: AbortSignal): Promise<void> {
  const { io, clock, options } = context;
  const { home, urls, token } = cluster;
  const client = new CliClient({ urls, token, ca: await readHomeCa(home) }, clock);
  const connectsSaved = !('stopWhenIdle' in options);
  const openTunnel: Cluster['openTunnel'] = (target) => cluster.openTunnel(target);
  await serveHosts({ home, env: io.env, client, clock, openTunnel, connectsSaved, log: io.err }, stop);
}

/** `das serve-ssh`: runs the node of a host. Its output goes to a log. */
export const serveHostNode = (given: Context): Promise<void> =>
  runSupervised(given, async ({ io, clock }) => {
    const stop = new AbortController();
    const close = io.onInterrupt(() => stop.abort());
    const listWarnings = async (): Promise<string[]> => {
      const warning = await findCopyWarning(io.env, clock);
      return warning === undefined ? [] : [warning.replace(/^this machine/, 'it')];
    };
    const options = { runFolder: io.cwd, env: io.env, clock, planPermit, listWarnings, log: io.err, stop };
    await serveNode(options).finally(close);
  });
