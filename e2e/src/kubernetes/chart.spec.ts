// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Network } from '../faults/network/network.js';
import { dasProgram, needsCluster, parseLines, repository, until } from '../support/harness.js';
import { ControlPlane, namespace, readOutput } from './control-plane.js';
import { formatSetUp, installChart } from './install-chart.js';
import { type Pods, podHosts, podStartMsMax } from './pods.js';

needsCluster();
needs('mount', 'tun', 'iproute', 'nftables', 'kubernetes', 'helm', 'wget');

const chart = `das ${join(repository, 'infra/helm/das-node')} --set image=das-node`;
const longMs = 2 * podStartMsMax;
const folder = createTestFolder();
let network: Network;
let plane: ControlPlane;

beforeAll(async () => {
  network = await Network.of(['api', 'db', 'keda', ...podHosts]);
  plane = new ControlPlane(network, folder);
  await plane.start();
}, longMs);
afterAll(async () => {
  await plane?.stop();
  await network?.close();
});

describe('the API server', () => {
  const check = (values: string) =>
    plane.run(`helm template ${chart} ${values} | kubectl apply --dry-run=server --warnings-as-errors -f -`);

  it.each([
    ['the defaults', '', 'cluster.postgresql.cnpg.io/das-db'],
    [
      'an autoscaler',
      '--set autoscaling.enabled=true,autoscaling.behavior.scaleDown.selectPolicy=Disabled',
      'scaledobject',
    ],
    ['monitoring', '--set monitoring.prometheus=true,monitoring.grafana=true,monitoring.labels.a=b', 'prometheusrule'],
    ['priorities', '--set control.priorityClassName=a,bus.priorityClassName=a,database.priorityClassName=a', 'das-bus'],
  ])('accepts the chart with %s', async (_, values, created) => {
    expect(await check(values)).toEqual({ code: 0, stdout: expect.stringContaining(created), stderr: '' });
  });

  it('accepts the chart with a database of the user, which needs no operator', async () => {
    expect(await readOutput(check('--set database.existingSecret=mine'))).not.toContain('das-db');
  });

  it('gets the alert rules and the dashboard of the repository', async () => {
    const render = (value: string) =>
      `helm template ${chart} --set monitoring.${value}=true -s templates/monitoring.yaml`;
    const read = (value: string, path: string) =>
      plane.ask(`${render(value)} | kubectl apply --dry-run=server -o jsonpath='${path}' -f -`);
    const readFile = (path: string): string => readFileSync(join(repository, 'infra', path), 'utf8');
    const names = readFile('prometheus/alerts.yml').match(/(?<=- alert: )\w+/g)!;
    expect(await read('prometheus', '{..rules[*].alert}')).toBe(names.join(' '));
    const dashboard = await read('grafana', String.raw`{.data.das-node\.json}`);
    expect(JSON.parse(dashboard)).toEqual(JSON.parse(readFile('grafana/dashboards/das-node.json')));
  });

  it('gives only the workers the image that is set for them', async () => {
    const values = `${chart} --set worker.image=with-numpy`;
    expect(await plane.ask(`helm template ${values} -s templates/worker.yaml`)).toContain('image: "with-numpy"');
    expect((await plane.ask(`helm template ${values}`)).match(/with-numpy/g)).toHaveLength(1);
  });

  it('accepts workers for remote execution, and only these get /dev/fuse, /proc and the seccomp profile', async () => {
    const remote = `helm template ${chart} --set worker.remoteExecution.device=example.com/fuse`;
    const rights = /example.com\/fuse|procMount: Unmasked|hostUsers: false|das-seccomp.json/g;
    const worker = await plane.ask(`${remote} -s templates/worker.yaml | kubectl apply --dry-run=server -o yaml -f -`);
    expect(new Set(worker.match(rights)).size).toBe(4);
    expect((await plane.ask(remote)).match(rights)).toHaveLength(4);
  });

  it.each([
    ['a misspelt field', '--set worker.resources.limitz.memory=1Gi', /unknown field.*limitz/],
    ['a misspelt value', '--set worker.replica=3', /additional propert.*replica/i],
    [
      'a violation of Pod Security',
      '--set worker.volumes[0].name=a,worker.volumes[0].hostPath.path=/',
      /PodSecurity "restricted/,
    ],
  ])('refuses %s', async (_, values, reason) => {
    expect(await check(values)).toMatchObject({ code: 1, stderr: expect.stringMatching(reason) });
  });
});

describe('the pods of the chart, as plain processes', () => {
  const setUp = formatSetUp([process.execPath, dasProgram]);
  let pods: Pods;
  let admin = '';
  let worker = '';
  const das = (...words: string[]) => readOutput(pods.exec(admin, ['das', ...words]));
  const listNodes = async () =>
    (JSON.parse(await das('nodes', '--json')) as { nodes: { name: string }[] }).nodes.map(({ name }) => name);

  /** Reads the metric as KEDA would: from its namespace, and with the address and the name in the ScaledObject. */
  async function waitForMetric(expected: number): Promise<void> {
    const trigger = await plane.ask(`kubectl get scaledobject das-worker -o jsonpath='{.spec.triggers[0].metadata}'`);
    const { url, valueLocation } = JSON.parse(trigger) as Record<'url' | 'valueLocation', string>;
    const { hostname } = new URL(url);
    const line = pods
      .formatHosts()
      .split('\n')
      .find((each) => each.endsWith(` ${hostname}`))!;
    const read = () =>
      readOutput(plane.startOn('keda', ['wget', '-qO-', url.replace(hostname, line.split(' ')[0]!)]).ended);
    const pattern = new RegExp(`^${valueLocation}{.*} ${expected}$`, 'm');
    await until(`${valueLocation} is ${expected}`, async () => pattern.test(await read()));
  }

  beforeAll(async () => {
    ({ pods, admin } = await installChart(plane, `${setUp} && helm install ${chart}`));
  }, longMs);

  it(
    'want slots for a job without workers, and run it on a worker that joins',
    async () => {
      await waitForMetric(0);
      const command = 'cat /setup/worker/invitation 2>/dev/null || echo {}';
      const job = das('run', '--range', '0:6', '--label', 'pool=a', '--command', command);
      await Promise.race([job, waitForMetric(6)]);
      await plane.ask('kubectl scale deployment das-worker --replicas 1');
      [worker = ''] = await pods.start('worker', 1);
      await pods.waitUntilReady(worker);
      expect(parseLines(await job)).toEqual([0, 1, 2, 3, 4, 5]);
      expect(await listNodes()).toEqual([
        'das-control-0',
        'das-control-1',
        'das-control-2',
        expect.stringContaining(worker),
      ]);
      await waitForMetric(0);
    },
    longMs,
  );

  it('reach only the servers that they need', async () => {
    const canConnect = async (pod: string, address: string) =>
      (await pods.exec(pod, ['bash', '-c', `: </dev/tcp/${address}`])).code === 0;
    const bus = 'das-bus-0.das-bus/4222';
    const database = 'das-db-rw/5432';
    expect(await canConnect(worker, bus)).toBe(true);
    expect(await canConnect('das-control-0', database)).toBe(true);
    expect(await canConnect(admin, bus)).toBe(false);
    expect(await canConnect(worker, database)).toBe(false);
    const rights = `--as system:serviceaccount:${namespace}:das-admin`;
    expect((await plane.run(`kubectl auth can-i get secret/das-authority ${rights}`)).stdout).toBe('no\n');
  });

  it('form one cluster of NATS servers, which announce their names', async () => {
    const info = await readOutput(pods.exec(worker, ['bash', '-c', 'head -1 </dev/tcp/das-bus-0.das-bus/4222']));
    const { connect_urls: urls } = JSON.parse(info.slice('INFO'.length)) as { connect_urls: string[] };
    expect(urls.sort()).toEqual([0, 1, 2].map((index) => `das-bus-${index}.das-bus:4222`));
  });

  it('keep their Secrets and the invitation in an upgrade', async () => {
    const read = () => plane.ask(`kubectl get secrets -l '!owner' -o jsonpath='{.items[*].data}'`);
    const before = await read();
    await plane.ask(`${setUp} && helm upgrade ${chart} --reuse-values --set autoscaling.maxReplicas=5`);
    expect(await read()).toBe(before);
  });

  it(
    'run a job after a NATS server and a control node were killed, and forget a worker that has stopped',
    async () => {
      await Promise.all(['das-bus-0', 'das-control-0'].map((name) => pods.stop(name, 'SIGKILL')));
      expect(parseLines(await das('run', '--range', '0:3', '--command', 'echo {}'))).toEqual([0, 1, 2]);
      await pods.stop(worker, 'SIGTERM');
      await until('the worker has left', async () => !(await listNodes()).join().includes(worker));
    },
    longMs,
  );
});
