// @tier release
import { api } from '@das/contracts';
import { Gate, waitForHeldParts } from '../../support/gate.js';
import { lines, until, waitForEnd } from '../../support/harness.js';
import { ServiceHosts, requestMs } from './service-hosts.js';

const hosts = new ServiceHosts({
  'store-1': 'results-store',
  'store-2': 'results-store',
  'executor-1': 'executor',
  'executor-2': 'executor',
});

const waitForState = (node: string, wanted: string) =>
  until(`${node} is ${wanted}`, async () =>
    (await hosts.rest.nodes()).some(({ name, state }) => name === node && state === wanted),
  );

function waitForStatus(...patterns: RegExp[]) {
  return until(`das status prints ${patterns.join(', ')}`, async () => {
    const { ended, out } = hosts.runDas('status');
    return (await ended) === 0 && patterns.every((pattern) => pattern.test(out()));
  });
}

it.each(hosts.services)('%s passes the health check of the image', async (host) => {
  const health = hosts.user.rest(`http://${hosts.site.network.address(host)}:8081`, '', requestMs);
  await until(`${host} is ready`, async () => (await health.raw('/health/ready')).ok);
});

it('a job survives a killed store and a stopped executor, and the status shows one as lost and the other as left', async () => {
  await waitForStatus(/^results-store +2 +0 +store-1, store-2$/m, /^executor +2 +0 /m, /^election +1 +0 +node-1$/m);
  const { rest, containers } = hosts;
  using gate = new Gate();
  const { id } = await rest.submit({ ...gate.createJob(8), itemsPerPart: 4, input: { range: [0, 80] } });
  await waitForHeldParts(rest, id, 'executor-2', 8);
  containers.get('store-1')!.child.kill('SIGKILL');
  containers.get('executor-2')!.child.kill('SIGTERM');
  await waitForState('executor-2', 'left');
  gate.open();
  expect(await waitForEnd(rest, id)).toMatchObject({ state: 'succeeded' });
  expect(await rest.results(id)).toBe(lines(80, (n) => n * 2));
  await waitForStatus(/^results-store +1 +1 +store-2; lost on store-1$/m, /^executor +1 +0 +executor-1$/m);

  hosts.startContainer('store-1');
  await waitForState('store-1', 'alive');
  containers.get('store-2')!.child.kill('SIGTERM');
  await waitForState('store-2', 'left');
}, 400_000);

it('a worker has left after SIGTERM to `das join`', async () => {
  const { invitation } = await hosts.rest.call(api.inviteNode, { role: 'worker' });
  const worker = hosts.site.boot('worker', ['join', hosts.url, invitation, '--name', 'worker', '--bind', '0.0.0.0']);
  await worker.printed(/ready; press/);
  await waitForState('worker', 'alive');
  worker.child.kill('SIGTERM');
  expect(await worker.ended).toBe(0);
  await waitForState('worker', 'left');
}, 400_000);
