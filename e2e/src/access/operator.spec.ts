// @tier release
// A cluster that listens on all addresses of a private network. The tests share it, and run in order.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { readHomeRecord, readState, resolveHomes } from '@das/cluster-home';
import { findNatsServer } from '@das/embedded-servers';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { checkNatsVersion } from '../../../apps/cli/src/output/cluster/nats-advisory.js';
import { startProcess } from '../support/command-line.js';
import { dasProgram, needsCluster, until, userHome } from '../support/harness.js';
import { Namespace } from '../support/namespace.js';

needs('root', 'iproute');
needsCluster();

const folder = createTestFolder();
const network = new Namespace('operator');
const ports = { DAS_METRICS_PORT: '9464', DAS_METRICS_BIND: '0.0.0.0' };
const webhook = 'http://127.0.0.1:9/pager';

function start(home: string, line: string, env = {}) {
  const words = [...network.enter(), process.execPath, dasProgram, '--home', home, ...line.split(' ')];
  return startProcess(words, folder, { ...process.env, ...userHome, ...env });
}

async function das(home: string, line: string, env = {}) {
  const ended = await start(home, line, env).ended;
  if (ended.code !== 0) throw new Error(`das ${line}: ${ended.stdout}${ended.stderr}`);
  return ended;
}

const readRecord = (home: string) => readHomeRecord(join(folder, home));
const readToken = (): string => readFileSync(join(folder, 'real/token'), 'utf8').trim();

beforeAll(() => network.open());
afterAll(async () => {
  for (const home of ['real', 'drill']) await start(home, 'down').ended;
  network.close();
});

it('warns at the start if a stranger can crash its NATS', async () => {
  const version = /[\d.]{5,}/.exec(execFileSync(findNatsServer(process.env['PATH']), ['--version']).toString())![0];
  const { stderr } = await das('real', 'up --bind 0.0.0.0 --port 8443 --detach', ports);
  expect(stderr.includes(`a stranger can crash nats-server ${version}`)).toBe(checkNatsVersion(version).length > 0);
});

it('passes the checks on a machine that is only a client, and has no servers', async () => {
  const env = { DAS_URL: 'https://127.0.0.1:8443', DAS_TOKEN: readToken(), DAS_CA_FILE: 'real/ca.crt' };
  const { stdout } = await das('client', 'doctor', { ...env, DAS_PG_BIN: '/nowhere' });
  expect(stdout).toMatch(/^ok +cluster: 1 of 1 nodes alive/m);
  expect(stdout).not.toMatch(/^\w+ +(postgres|nats-server|install):/m);
});

it('lets a worker node print its log', async () => {
  const [invitation] = /das_\S+/.exec((await das('real', 'node invite')).stdout)!;
  const worker = start('worker', `join https://127.0.0.1:8443 ${invitation} --name printer`, { DAS_PRINT_LOG: 'on' });
  try {
    await until('the node is ready', () => Promise.resolve(worker.stdout().includes('ready; press')));
  } finally {
    worker.child.kill();
  }
  const { stdout } = await worker.ended;
  const log = readFileSync(
    join(resolveHomes({ home: 'worker' }, { cwd: folder, env: {} }).join, 'log/printer.log'),
    'utf8',
  );
  expect(log).toContain('executor is up');
  expect(stdout.match(/^\{.*/gm)).toEqual(log.match(/^\{.*/gm));
});

it('restores the ports and the webhook, but a trial gets neither and runs no items', async () => {
  await das('real', `config set alert-webhook ${webhook}`);
  await das('real', 'cluster backup real.tar.gz');
  expect((await das('new', 'cluster restore real.tar.gz')).stdout).toContain('up --bind 0.0.0.0');
  expect(await readRecord('new')).toMatchObject({ restPorts: { 'node-1': 8443 }, up: { settings: ports } });

  expect((await das('drill', 'cluster restore real.tar.gz --trial')).stdout).toMatch(/copy with .* up --slots 0`$/m);
  await das('drill', 'up --detach');
  expect((await readState(join(folder, 'drill')))!.nodes[0]!.rest).toMatch(/^http:\/\/127.0.0.1:(?!8443)/);
  expect((await readRecord('drill')).up!.settings).toMatchObject({ DAS_SLOTS: '0' });
  const readWebhook = async (home: string) => (await das(home, 'config get alert-webhook')).stdout;
  expect(await readWebhook('drill')).not.toBe(await readWebhook('real'));
});

it('saves the token of DAS_TOKEN_FILE only if it is the token of the cluster', async () => {
  const password = readFileSync(join(folder, 'real/postgres/node-password'), 'utf8').trim();
  const url = `postgres://das_node:${password}@/postgres?host=${join(folder, 'real/postgres/socket')}`;
  const backUp = async (name: string, token: string) => {
    writeFileSync(join(folder, name), token);
    const env = { DAS_DATABASE_URL: url, DAS_TOKEN_FILE: name };
    const { stderr } = await das('elsewhere', `cluster backup ${name}.tar.gz`, env);
    return [gunzipSync(readFileSync(join(folder, `${name}.tar.gz`))).includes(token), /lacks the token/.test(stderr)];
  };
  expect(await backUp('right', readToken())).toEqual([true, false]);
  expect(await backUp('wrong', 'das_the-token-of-a-user')).toEqual([false, true]);
});
