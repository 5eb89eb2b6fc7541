// @tier release
// Each service has what a container would give it: its own host name, address and home. All read the files of `das cluster setup`.
import type { ChildProcess } from 'node:child_process';
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ServiceName, api } from '@das/contracts';
import { findNatsServer } from '@das/embedded-servers';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Gate, allowGates, waitForHeldParts } from '../../support/gate.js';
import { lines, needsCluster, patientDetectors, repository, until, waitForEnd } from '../../support/harness.js';
import type { Rest } from '../../support/rest.js';
import type { Command } from '../../support/two-machines.js';
import { User, firstWord, onHost, stopProgram } from './programs.js';
import { Site } from './site.js';

needs('root', 'tun', 'iproute');
needsCluster();

/** The services by their hosts. These four form node-1, and each replica is a node with the name of its host. */
const ofNode = {
  membership: 'membership',
  election: 'election',
  telemetry: 'telemetry',
  'node-1': 'job-splitter',
} as const;
const replicas = {
  'store-1': 'results-store',
  'store-2': 'results-store',
  'executor-1': 'executor',
  'executor-2': 'executor',
} as const;
const services = Object.entries({ ...ofNode, ...replicas });
/** No host loses its connection, so a request can wait for a busy machine (ms). */
const requestMs = 60_000;
const folder = createTestFolder();
const containers = new Map<string, Command>();
const helpers: ChildProcess[] = [];
let site: Site;
let user: User;
let rest: Rest;

const getUrl = (): string => `https://${site.network.address('node-1')}:8080`;

function startHelper(...words: string[]): ChildProcess {
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: join(folder, 'admin/ca.crt') };
  const child = onHost(site.network, 'bus', [process.execPath, join(__dirname, 'on-host.mjs'), ...words], env);
  helpers.push(child);
  return child;
}

function startContainer(host: string, service: ServiceName): Command {
  const named = ['unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', host];
  const env = [
    `DAS_NODE_SERVICES=${service}`,
    'DAS_HEALTH_PORT=8081',
    ...(host in replicas ? ['DAS_NODE=', 'DAS_REST_URL='] : []),
  ];
  const program = [
    process.execPath,
    `--env-file=${folder}/nodes/node-1.env`,
    process.env['DAS_NODE_PROGRAM'] ?? join(repository, 'apps/node/dist/main.js'),
  ];
  return site.start(host, [...named, 'env', ...env, ...program]);
}

const waitForState = (node: string, wanted: string) =>
  until(`${node} is ${wanted}`, async () =>
    (await rest.nodes()).some(({ name, state }) => name === node && state === wanted),
  );

function waitForStatus(...patterns: RegExp[]) {
  const env = [`DAS_URL=${getUrl()}`, `DAS_TOKEN_FILE=${folder}/admin/token`, `DAS_CA_FILE=${folder}/admin/ca.crt`];
  return until(`das status prints ${patterns.join(', ')}`, async () => {
    const { ended, out } = site.boot('bus', ['status'], env);
    return (await ended) === 0 && patterns.every((pattern) => pattern.test(out()));
  });
}

beforeAll(async () => {
  await chmod(folder, 0o711);
  const env = { ...allowGates, ...patientDetectors, DAS_CONNECT_TIMEOUT_MS: '0' };
  site = await Site.of(['bus', 'worker', ...services.map(([host]) => host)], env);
  for (const host of ['bus', 'node-1']) await site.nameHost(host, host);
  await site.dasOn('bus', 'cluster', 'setup', '--out', folder, '--control', 'node-1');
  site.start('bus', [findNatsServer(process.env['PATH']), '-c', join(folder, 'bus/bus.conf')]);
  const postgres = startHelper('postgres', join(folder, 'postgres'), site.network.address('bus'));
  await writeFile(join(folder, 'nodes/database-url'), (await firstWord<{ url: string }>(postgres, 'Postgres')).url);
  const client = startHelper('user');
  user = new User(client);
  await firstWord(client, 'the user');
  rest = user.rest(getUrl(), (await readFile(join(folder, 'admin/token'), 'utf8')).trim(), requestMs);
  for (const [host, service] of services) containers.set(host, startContainer(host, service));
  for (const container of containers.values()) await container.printed(/ is up/);
}, 400_000);

afterAll(async () => {
  for (const host of containers.keys()) await site.halt(host);
  await Promise.all(helpers.map(stopProgram));
  await site?.remove();
});

it.each(services)('%s passes the health check of the image', async (host) => {
  const health = user.rest(`http://${site.network.address(host)}:8081`, '', requestMs);
  await until(`${host} is ready`, async () => (await health.raw('/health/ready')).ok);
});

it('a job survives a killed store and a stopped executor, and the status shows one as lost and the other as left', async () => {
  await waitForStatus(/^results-store +2 +0 +store-1, store-2$/m, /^executor +2 +0 /m, /^election +1 +0 +node-1$/m);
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

  containers.set('store-1', startContainer('store-1', 'results-store'));
  await waitForState('store-1', 'alive');
  containers.get('store-2')!.child.kill('SIGTERM');
  await waitForState('store-2', 'left');
}, 400_000);

it('a worker has left after SIGTERM to `das join`', async () => {
  const { invitation } = await rest.call(api.inviteNode, { role: 'worker' });
  const worker = site.boot('worker', ['join', getUrl(), invitation, '--name', 'worker', '--bind', '0.0.0.0']);
  await worker.printed(/ready; press/);
  await waitForState('worker', 'alive');
  worker.child.kill('SIGTERM');
  expect(await worker.ended).toBe(0);
  await waitForState('worker', 'left');
}, 400_000);
