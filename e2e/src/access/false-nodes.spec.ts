// @tier release
// Servers that are not nodes of the cluster must get no token from any client.
import { existsSync } from 'node:fs';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { type RequestListener, type Server, createServer as createPlainServer } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { identify, identifyMachine } from '@das/cluster-home';
import { computePin } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { dasProgram, writeFiles } from '../support/harness.js';
import { createCertificate, expectClients, runAsUser } from './three-clients.js';

needs('python');

const token = 'das_aaaaaaaaaa_secret';
const revoked = {
  type: 't',
  title: 't',
  status: 401,
  code: 'UNAUTHORIZED',
  detail: 'the token was revoked',
  hint: 'run `das login` with a new one',
  annotations: [{ code: 'tokenEnded' }],
};
const folder = createTestFolder();
let ca: string;
let foreignCa: string;
let server: Server;
let tokens: Set<string>;

beforeAll(async () => {
  ca = (await createCertificate(folder, 'ca')).cert;
  foreignCa = (await createCertificate(folder, 'foreign')).cert;
});
afterEach(() => void server.close());

/** Starts a server that records tokens. It has TLS with `certificate`. Returns its address. */
async function serve(certificate?: Parameters<typeof createCertificate>[2], shownCa = ca): Promise<string> {
  tokens = new Set();
  const respond: RequestListener = ({ url, headers }, response) => {
    if (headers.authorization !== undefined) tokens.add(headers.authorization);
    if (headers.authorization === 'Bearer revoked') return void response.writeHead(401).end(JSON.stringify(revoked));
    response.end(url === '/v1/ca' ? shownCa : '{"nodes":[],"scopes":[]}');
  };
  server = certificate
    ? createServer(await createCertificate(folder, 'node', certificate), respond)
    : createPlainServer(respond);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `${certificate ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const pinned = (url: string) => ({ DAS_URL: url, DAS_TOKEN: `${token}.${computePin(ca)}` });

it('a server with a certificate of the pinned CA gets the token, without the pin', async () => {
  await expectClients(folder, pinned(await serve({ ca: 'ca' })));
  expect([...tokens]).toEqual([`Bearer ${token}`]);
});

it('all clients use the login, and `das run` then starts no cluster', async () => {
  const das = (words: string[], input?: string) =>
    runAsUser([process.execPath, dasProgram, ...words], folder, {}, input);
  const { DAS_URL, DAS_TOKEN } = pinned(await serve({ ca: 'ca' }));
  expect(await das(['login', DAS_URL], `${DAS_TOKEN}\n`)).toMatchObject({ code: 0, stderr: '' });
  expect((await stat(join(folder, '.config/das/login.json'))).mode & 0o777).toBe(0o600);
  await expectClients(folder, {});
  expect([...tokens]).toEqual([`Bearer ${token}`]);
  server.close().closeAllConnections();
  await writeFiles(folder, { 'job.py': 'print(1)' });
  expect((await das(['run', 'job.py'])).stderr).toContain(`no cluster at ${DAS_URL}`);
  expect(existsSync(join(folder, '.local/state/das'))).toBe(false);
  expect((await das(['logout'])).stdout).toContain('deleted');
});

it.each([
  ['an expired', { ca: 'ca', days: -1 }, /has expired.*das doctor/s],
  ['a foreign', { ca: 'foreign' }, /is not from a CA that this client trusts.*das login/s],
  ['a wrongly named', { ca: 'ca', host: 'DNS:other' }, /is for another name.*--tls-name/s],
])('%s certificate is refused with its reason', async (_, certificate, error) => {
  await expectClients(folder, { DAS_URL: await serve(certificate), DAS_TOKEN: token, DAS_CA_FILE: 'ca.crt' }, error);
  expect([...tokens]).toEqual([]);
});

it('all clients show why a node has refused a token, and its hint', async () => {
  await expectClients(folder, { DAS_URL: await serve(), DAS_TOKEN: 'revoked' }, /was revoked.*das login/s);
});

it('a server with another CA is refused', async () => {
  const url = await serve({ ca: 'foreign' }, foreignCa);
  await expectClients(folder, pinned(url), /is not the one of the token.*das token create/s);
  expect([...tokens]).toEqual([]);
});

it('a server cannot append its own CA to the pinned one', async () => {
  await expectClients(folder, pinned(await serve({ ca: 'foreign' }, ca + foreignCa)), /is not from a CA/);
  expect([...tokens]).toEqual([]);
});

it('a token with a pin is not sent without TLS', async () => {
  await expectClients(folder, pinned(await serve()), /cluster with TLS.*use https:/s);
  expect([...tokens]).toEqual([]);
});

it('the port of a killed cluster gets no token', async () => {
  const rest = await serve();
  const self = await identify(process.pid);
  const writeHome = (nodeProcess: unknown): Promise<void> => {
    const nodes = [{ name: 'node-1', rest, state: 'ready', process: nodeProcess }];
    const state = { version: 1, state: 'ready', supervisor: self, tokenFile: '', machine: identifyMachine(), nodes };
    return writeFiles(folder, { 'home/token': token, 'home/cluster.json': JSON.stringify(state) });
  };
  await writeHome({ ...self, started: '1' });
  await expectClients(folder, { DAS_HOME: 'home' }, /no cluster|does not respond|has stopped/);
  expect([...tokens]).toEqual([]);
  await writeHome(self);
  await expectClients(folder, { DAS_HOME: 'home' });
});
