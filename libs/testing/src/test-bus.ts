import { type Cluster, type ClusterOptions, startCluster } from '@das/supervisor';
import { startMosquitto } from './mosquitto.js';

/**
 * Starts a cluster like `startCluster`. With `DAS_TEST_BUS=mqtt` in `options.env`, a new mosquitto replaces the cluster's own NATS server.
 * It also takes its place in `cluster.nats`: tests can kill it there, and it stops with the cluster.
 */
export async function startClusterOnTestBus(options: ClusterOptions): Promise<Cluster> {
  const { DAS_TEST_BUS: bus = 'nats', ...env } = options.env;
  if (bus !== 'nats' && bus !== 'mqtt') throw new Error(`DAS_TEST_BUS is ${bus}; expected nats or mqtt`);
  if (bus === 'nats' || options.natsUrl !== undefined) return startCluster({ ...options, env });
  const broker = await startMosquitto();
  try {
    const login = { DAS_MQTT_URL: broker.url, DAS_MQTT_PASSWORD: broker.token };
    // Stock clients sign in with the token of a cluster on loopback, as they do with NATS.
    const shared = env['DAS_TLS'] === 'on' ? {} : { token: broker.token };
    const cluster = await startCluster({ ...shared, ...options, env: { ...env, ...login } });
    const stopCluster = cluster.stop.bind(cluster);
    const stop = (): Promise<void> => stopCluster().finally(() => broker.stop());
    return Object.defineProperties(cluster, { nats: { value: broker }, stop: { value: stop } });
  } catch (error) {
    await broker.stop();
    throw error;
  }
}
