// @tier release
// @needs previous-release
// Upgrades the chart of the previous release as the guide says. The tests are the steps of one story.
import { join } from 'node:path';
import { type NodeView, softwareVersion } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Network } from '../faults/network/network.js';
import { previous } from '../lab/old-releases.js';
import { dasProgram, needsCluster, parseLines, repository, until } from '../support/harness.js';
import { ControlPlane, readOutput } from './control-plane.js';
import { formatSetUp, installChart } from './install-chart.js';
import { type Pods, podHosts, podStartMsMax, previousImage } from './pods.js';

needsCluster();
needs('mount', 'tun', 'iproute', 'nftables', 'kubernetes', 'helm', 'wget');

const longMs = 3 * podStartMsMax;
const folder = createTestFolder();
const jobs = { finished: '', waiting: '' };
let network: Network;
let plane: ControlPlane;
let pods: Pods;
let admin = '';

const das = async (...words: string[]) => (await readOutput(pods.exec(admin, ['das', ...words]))).trim();
const submit = (...options: string[]) =>
  das('run', '--range', '0:3', '--label', 'pool=a', ...options, '--detach', '--command', 'echo {}');
const readResults = async (job: string) => parseLines(`${await das('results', job, '--follow')}\n`);

/** Returns the pod. */
async function scaleUp(component: string): Promise<string> {
  await plane.ask(`kubectl scale deployment das-${component} --replicas 1`);
  const [pod = ''] = await pods.start(component, 1);
  await pods.waitUntilReady(pod);
  return pod;
}

async function scaleDown(component: string, pod: string): Promise<void> {
  await plane.ask(`kubectl scale deployment das-${component} --replicas 0`);
  await pods.stop(pod, 'SIGTERM');
  await until(`${pod} is deleted`, async () => !(await plane.ask('kubectl get pods')).includes(pod));
}

beforeAll(async () => {
  network = await Network.of(['api', 'db', 'keda', ...podHosts]);
  plane = new ControlPlane(network, folder);
  await plane.start();
  const install = `helm install das ${join(previous.folder, 'infra/helm/das-node')} --set image=${previousImage}`;
  ({ pods, admin } = await installChart(plane, `${formatSetUp(previous.das)} && ${install}`));
}, longMs);
afterAll(async () => {
  await plane?.stop();
  await network?.close();
});

it(
  'the previous release has a finished job, one that waits for a worker, and a token',
  async () => {
    expect(await das('--version')).toBe(previous.version);
    await das('token', 'create', 'ada');
    const worker = await scaleUp('worker');
    jobs.finished = await submit();
    expect(await readResults(jobs.finished)).toEqual([0, 1, 2]);
    await scaleDown('worker', worker);
    jobs.waiting = await submit();
  },
  longMs,
);

it(
  'the API answers after each replaced server',
  async () => {
    await scaleDown('admin', admin);
    await plane.ask(`set -e
      mkdir -p secrets/bus; cp -r das-bus-0/data/accounts secrets/bus/
      ${formatSetUp([process.execPath, dasProgram])}
      kubectl rollout restart statefulset/das-bus
      helm upgrade das ${join(repository, 'infra/helm/das-node')} --reuse-values --set image=das-node
      kubectl scale deployment das-worker --replicas 0`);
    admin = await scaleUp('admin');
    for (const server of ['bus', 'control'])
      for (const index of [2, 1, 0]) {
        await pods.replace(`das-${server}-${index}`);
        expect(await readResults(jobs.finished)).toEqual([0, 1, 2]);
      }
  },
  longMs,
);

it(
  'a new worker runs the waiting job, and one with new options',
  async () => {
    await scaleUp('worker');

    expect(await readResults(jobs.waiting)).toEqual([0, 1, 2]);
    expect(await readResults(await submit('--set', 'tenant=acme', '--rate', '100/s'))).toEqual([0, 1, 2]);
    expect(await das('token', 'list')).toMatch(/ ada /);
    const { nodes } = JSON.parse(await das('nodes', '--json')) as { nodes: NodeView[] };
    const version = expect.stringContaining(`${softwareVersion}+`) as string;
    expect(nodes).toMatchObject(Array.from({ length: 4 }, () => ({ state: 'alive', version })));
  },
  longMs,
);
