import { until } from '../support/harness.js';
import { type ControlPlane, namespace } from './control-plane.js';
import { provideDatabase } from './database.js';
import { listKind } from './objects.js';
import { Pods } from './pods.js';

/** Returns the command that creates the Secrets. `das` has the words that start the program. */
export const formatSetUp = (das: readonly string[]): string =>
  `${das.join(' ')} cluster setup --kubernetes das --out secrets | kubectl apply --server-side -f -`;

/** Runs a line that ends with `helm install`, and starts all pods except the workers. These get the label `pool=a`, and an autoscaler. */
export async function installChart(plane: ControlPlane, install: string): Promise<{ pods: Pods; admin: string }> {
  await plane.ask(`${install} --set autoscaling.enabled=true,worker.labels.pool=a`);
  await plane.ask('kubectl scale deployment das-worker --replicas 0');
  const pods = new Pods(plane, [
    { name: 'db', namespace, labels: { 'cnpg.io/cluster': 'das-db', app: 'das-db-rw' } },
    { name: 'keda', namespace: 'keda', labels: {} },
  ]);
  await until('the worker is deleted', async () => !(await plane.ask('kubectl get pods')).includes('worker'));
  await provideDatabase(plane, await pods.refresh());
  // A process keeps the names that exist at its start.
  await until('the pods exist', async () => listKind(await pods.refresh(), 'Pod').length === 7);
  const servers = [...(await pods.start('control', 3)), ...(await pods.start('bus', 3))];
  const [admin = ''] = await pods.start('admin', 1);
  for (const name of servers) await pods.waitUntilReady(name);
  await pods.waitFor(admin, 'writes the invitation', async () =>
    listKind(await pods.refresh(), 'Secret').some(({ data }) => data?.['invitation'] !== undefined),
  );
  return { pods, admin };
}
