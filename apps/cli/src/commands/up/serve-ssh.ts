import { StopSignals } from '@das/platform/basics';
import { serveHosts, serveNode } from '@das/ssh';
import type { Cluster } from '@das/supervisor';
import type { Context } from '../../context.js';
import { findMountObstacle } from '../../output/cluster/mount-warning.js';
import { connectToOwnCluster } from './idle-stop.js';
import { planPermit } from './node-settings.js';
import { runSupervised } from './up-detached.js';

/** The part of `das up` that connects to hosts. Resolves after the signal, when their nodes have stopped. */
export async function superviseHosts(
  context: Context,
  cluster: Cluster,
  { stop, interrupt }: StopSignals,
): Promise<void> {
  const { io, clock, options } = context;
  const { home } = cluster;
  const client = await connectToOwnCluster(cluster, clock);
  const connectsSaved = !('stopWhenIdle' in options);
  const openTunnel: Cluster['openTunnel'] = (target) => cluster.openTunnel(target);
  await serveHosts(
    { home, env: io.env, client, clock, openTunnel, connectsSaved, interrupt: interrupt.signal, log: context.say },
    stop.signal,
  );
}

/** `das serve-ssh`: runs the node of a host. Its output goes to a log. */
export const serveHostNode = (given: Context): Promise<void> =>
  runSupervised(given, async ({ io, clock, say }) => {
    const { stop, interrupt, receive } = new StopSignals();
    const close = io.onInterrupt(receive);
    const options = {
      runFolder: io.cwd,
      env: io.env,
      clock,
      planPermit,
      findMountObstacle: () => findMountObstacle(io.env, clock),
      log: say,
      stop,
      interrupt,
    };
    await serveNode(options).finally(close);
  });
