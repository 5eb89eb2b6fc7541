import { CredentialError, readEnvironment, recordHome, unlessAborted } from '@das/platform/basics';
import { type Cluster, StartAbortedError } from './cluster-handle.js';
import { type ClusterOptions, readMqttUrl } from './cluster-options.js';
import { LocalCluster } from './cluster.js';
import { saveRefusal } from './home/home-record.js';

/**
 * Starts a cluster and resolves when every node is ready.
 * @throws Error with a readable reason, for example HomeInUseError, a port in use, or the error of a node. After an error, all started
 * processes are stopped.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const cluster = new LocalCluster({
    ...options,
    natsUrl: options.natsUrl ?? readMqttUrl(options.env),
  });
  await cluster.claim();
  if (!options.isUnlisted) await recordHome(cluster.home, readEnvironment());
  try {
    await unlessAborted(options.signal, cluster.start(), () => new StartAbortedError());
    return cluster;
  } catch (thrown) {
    if (thrown instanceof CredentialError) await saveRefusal(cluster.home, thrown);
    await cluster.stop();
    throw thrown;
  }
}
