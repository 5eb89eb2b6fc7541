// @tier release
// A real Prometheus reads three nodes, with the configuration and the rules of Compose. The tests run in order.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { useDatabase } from '@das/store-core/maintenance';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Project } from '../client/project.js';
import { findFreePorts } from '../grpc/clients.js';
import { startProcess, startProgram } from '../support/command-line.js';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, repository, until, writeFiles } from '../support/harness.js';
import { WatchedCluster } from './watched-cluster.js';

needs('prometheus');
const folder = createTestFolder();
const project = new Project(createTestFolder());
const env = { PATH: addDasToPath(folder) };
const longMs = 600_000;
const ports = new Map<string, number>();
const alive = new Set(['node-1', 'node-2', 'node-3']);

beforeAll(async () => {
  const first = await findFreePorts(4);
  for (const [index, name] of [...alive, 'prometheus'].entries()) ports.set(name, first + index);
});
const running = clusterForTests(() => ({
  slots: 1,
  detectors: 'real',
  sandbox: true,
  env: { DAS_INITIAL_CONFIG: 'election-preempt=off', DAS_METRICS_PORT: String(ports.get('node-1')) },
}));

/** Takes the place of the name `nodes` in Compose. It prefers the first leader, so the series outlive the node that reported them. */
const anyNode = createServer((client) => {
  const server = connect(ports.get([...alive][0]!)!, '127.0.0.1');
  for (const socket of [client, server]) socket.on('error', () => [client, server].map((end) => end.destroy()));
  client.pipe(server).pipe(client);
});
let prometheus: ReturnType<typeof startProcess> | undefined;

async function das(words: string): Promise<string> {
  const { code, stdout, stderr } = await startProgram(running, folder, ['sh', '-c', `das ${words}`], { env }).ended;
  if (code !== 0) throw new Error(`das ${words} exited with ${code}: ${stderr}`);
  return stdout;
}

const watched = new WatchedCluster({
  das,
  askPrometheus: async (path) => (await fetch(`http://127.0.0.1:${ports.get('prometheus')}${path}`)).text(),
  async selectRows(text) {
    const { rows } = await useDatabase(running.cluster.databaseUrl!, (db) => db.query({ text, rowMode: 'array' }));
    return rows.map((row) => row.join(' '));
  },
});

async function startPrometheus(): Promise<void> {
  const original = join(repository, 'infra/prometheus');
  const config = readFileSync(join(original, 'prometheus.yml'), 'utf8')
    .replaceAll('15s', '2s')
    .replace('/etc/prometheus', original)
    .replace(/^alerting:\n( .*\n)+/m, '')
    .replace(/ +dns_sd_configs:\n.*\n/, '')
    .replace('nodes:9464', `127.0.0.1:${(anyNode.address() as AddressInfo).port}`)
    .replaceAll(/(node-\d):9464/g, (_, node: string) => `127.0.0.1:${ports.get(node)}`);
  await writeFiles(folder, { 'prometheus.yml': config });
  const options = ['--config.file=prometheus.yml', '--storage.tsdb.path=data'];
  const address = `--web.listen-address=127.0.0.1:${ports.get('prometheus')}`;
  prometheus = startProcess(['prometheus', ...options, address], folder, process.env);
}

beforeAll(async () => {
  const leader = await until('a node leads', async () => (await running.node(1).leader()).leader);
  const others = [...alive].filter((node) => node !== leader);
  for (const node of others) if (alive.delete(node)) alive.add(node);
  await once(anyNode.listen(0, '127.0.0.1'), 'listening');
  await running.node(1).call(api.createConsumerGroup, { group: 'mail' });
});
afterAll(async () => {
  prometheus?.child.kill();
  await prometheus?.ended;
  anyNode.close();
});

it(
  'fires for the first failed job, although it failed before Prometheus started',
  async () => {
    await watched.runJobs();
    await startPrometheus();
    await watched.expectJobAlerts(['DasItemsFailed mixed 1', 'DasItemsFailed nightly 1', 'DasJobFailed nightly 1']);
  },
  longMs,
);

it(
  'counts the calls of a pool, even if its program exits at once',
  async () => {
    await project.install();
    await writeFiles(project.folder, {
      'work.js': "export function check(n) { if (n > 6) throw new Error('too large'); }",
      'main.js': `import { connect } from '@das-node/client';
        const pool = (await connect()).pool(new URL('./work.js', import.meta.url), { name: 'pool', env: [] });
        await Promise.allSettled(Array.from({ length: 10 }, (_, n) => pool.run('check', n)));`,
    });
    await project.run(['node', 'main.js'], { ...env, DAS_HOME: running.home });
    await watched.expectResult('sum by (outcome) (das_pools_calls_total)', ['cancelled 0', 'completed 10', 'failed 0']);
    await watched.expectResult('sum(das_pools_exceptions_total)', ['3']);
  },
  longMs,
);

it(
  'has the figures of the database after a change of the leader',
  async () => {
    const [leader = ''] = alive;
    alive.delete(leader);
    await running.cluster.getNode(leader).kill('SIGKILL');
    await watched.runJobs();
    await watched.fillSlots(2);
    await watched.expectFigures();
    await watched.expectResult('sum by (group) (das_groups_lag)', ['mail 7']);
    await watched.expectResult('count by (code) (ALERTS{code="NODE_UNAVAILABLE"})', ['NODE_UNAVAILABLE 1']);
  },
  longMs,
);

it('returns the same figures at the REST address and at the port of each node', async () => {
  const line = 'das_jobs_ended_total{owner="admin",name="nightly",state="failed"} 2\n';
  for (const node of alive) {
    expect(await running.node(Number(node.at(-1))).text(api.getMetrics, {})).toContain(line);
    expect(await (await fetch(`http://127.0.0.1:${ports.get(node)}/metrics`)).text()).toContain(line);
  }
});

it(
  'has the age of a backup',
  async () => {
    await watched.expectResult('count(ALERTS{alertname="DasBackupMissing"})', ['1']);
    await das(`--home ${running.home} cluster backup ${join(folder, 'backup')}`);
    await watched.expectResult('count(das_backup_age_seconds < 600)', ['1']);
  },
  longMs,
);

it(
  'fires if the database is down',
  async () => {
    await running.cluster.postgres!.kill();
    await watched.expectAlert('DasJobMetricsMissing');
  },
  longMs,
);

it('has data for each query of the dashboard', () => watched.expectPanels(), longMs);
