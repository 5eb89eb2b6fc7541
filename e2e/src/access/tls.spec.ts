// @tier release
// The clients of a secured cluster: the home, logins, tokens, and certificates for gRPC.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createNatsKeys, formatCreds, loadAuthority, signTokenUser, signUser } from '@das/authority';
import { getAuthorityFile } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { callDas } from '../support/command-line.js';
import { findFreePorts } from '../grpc/clients.js';
import { clusterForTests, until, writeFiles } from '../support/harness.js';
import { createCertificate, expectClients, runAsUser } from './three-clients.js';

needs('python');

const folder = createTestFolder();
const admin = join(folder, 'admin');
const ada = join(folder, 'ada');
let grpcPort = 0;
beforeAll(async () => {
  grpcPort = await findFreePorts(1);
  await Promise.all([mkdir(admin), mkdir(ada)]);
  await createCertificate(folder, 'public');
  await createCertificate(folder, 'own', { ca: 'public', key: 'rsa:2048' });
});
const running = clusterForTests(() => ({
  nodes: 1,
  // Its users have other homes than the node, but the same machine.
  sandbox: true,
  env: {
    DAS_TLS: 'on',
    DAS_GRPC_PORT: String(grpcPort),
    DAS_TLS_CERT: join(folder, 'own.crt'),
    DAS_TLS_KEY: join(folder, 'own.key'),
  },
}));

const dasAsAdmin = (...words: string[]) => callDas(words, admin, { HOME: admin, DAS_HOME: running.home });
const dasAsAda = (...words: string[]) => callDas(words, ada, { HOME: ada });
async function createToken(...words: string[]): Promise<{ id: string; url: string; token: string }> {
  const ended = await dasAsAdmin('--json', 'token', 'create', ...words);
  expect(ended).toMatchObject({ code: 0 });
  return JSON.parse(ended.stdout) as never;
}

it("all clients trust the CA of the home, and other programs get the user's certificate", async () => {
  await expectClients(admin, { DAS_HOME: running.home });
  const curl = ['curl', '-sS', '--cacert', 'public.crt', `${running.cluster.urls[0]}/v1/ca`];
  expect(await runAsUser(curl, folder)).toMatchObject({ stdout: running.ca });
});

it('a user logs in with the printed line and runs a job, until the token is revoked', async () => {
  const [, token, , , ...login] = (await dasAsAdmin('token', 'create', 'ada')).stdout.trim().split(' ');
  expect((await callDas(login, ada, { HOME: ada }, token)).stdout).toMatch(
    /^logged in as ada at https:.*submit, network/,
  );
  await writeFiles(ada, { 'job.py': 'def map(item):\n    return item * 2\n' });
  expect(await dasAsAda('run', 'job.py', '--range', '1:3')).toMatchObject({ code: 0, stdout: '2\n4\n' });
  await expectClients(ada, {});
  expect((await dasAsAdmin('jobs', '--all')).stdout).toMatch(/OWNER\n.* ada\n/);
  const id = /^(\w+) +ada /m.exec((await dasAsAdmin('token', 'list')).stdout)?.[1] ?? '';
  expect(await dasAsAdmin('token', 'revoke', id)).toMatchObject({ code: 0 });
  await until('the token is refused', async () => (await dasAsAda('jobs')).code !== 0);
  await expectClients(ada, {}, /revoked.*das /s);
});

it('`das env` names the given file of the CA, and so needs no writable home', async () => {
  const { url, token } = await createToken('eve');
  const file = join(running.home, 'ca.crt');
  const ended = await callDas(['env'], folder, {
    HOME: '/proc/none',
    DAS_URL: url,
    DAS_TOKEN: token,
    DAS_CA_FILE: file,
  });
  expect(ended).toMatchObject({ code: 0, stdout: expect.stringContaining(`export DAS_CA_FILE=${file}\n`) });
});

it('prints a credential for NATS instead of the token, so that the output can be saved as its file', async () => {
  const { stdout, stderr } = await dasAsAdmin('token', 'create', 'app', '--nats-credential', '-');
  expect(stdout).toMatch(/^-----BEGIN NATS USER JWT-----\n.*BEGIN USER NKEY SEED/s);
  expect(stdout).not.toContain('das login');
  expect(stderr).toMatch(/the sender is \w{10}/);
});

it('revokes a credential for NATS by its file, also one that the cluster does not list', async () => {
  const revoke = (file: string) => dasAsAdmin('--json', 'token', 'revoke', file);
  const { id } = await createToken('shop', '--nats-credential', 'shop.creds');
  expect(JSON.parse((await revoke('shop.creds')).stdout)).toMatchObject({ id, state: 'revoked' });

  const authority = await loadAuthority(getAuthorityFile(running.home, {}));
  const { natsKey, natsSeed } = createNatsKeys();
  const write = (jwt: string) => writeFile(join(admin, 'later'), formatCreds(jwt, natsSeed));
  await write(await signTokenUser(authority, natsKey));
  expect((await revoke('./later')).stderr).toContain('was not issued with the present keys');
  await write(await signUser(authority, { name: 'node-1', role: 'control', natsKey }));
  expect((await revoke('later')).stderr).toContain('ID of a token');
  expect(JSON.parse((await revoke('./later')).stdout)).toMatchObject({ natsKey, state: 'revoked' });
  expect(await readFile(join(running.home, 'nats/revoked', natsKey), 'utf8')).toBe('');
  expect((await revoke('missing.creds')).stderr).toContain('cannot be read');
});

it('all clients explain an expired token', async () => {
  const { url, token } = await createToken('bob', '--expires', '1s');
  await until('the token has expired', async () => /bob .* expired/.test((await dasAsAdmin('token', 'list')).stdout));
  await expectClients(folder, { DAS_URL: url, DAS_TOKEN: token }, /expired.*das /s);
});

describe('a certificate for gRPC', () => {
  needs('grpcurl');

  it('has the scopes of its token, and is revoked with it', async () => {
    const { id } = await createToken('me', '--scope', 'read', '--certificate');
    const call = (method: string, body = '{}') => {
      const files = '-cacert ca.crt -cert me.crt -key me.key'.split(' ');
      return runAsUser(['grpcurl', ...files, '-d', body, `127.0.0.1:${grpcPort}`, `das.v1.Scheduler/${method}`], admin);
    };
    expect((await call('ListWorkers')).stdout).toContain('node-1');
    expect((await call('DeregisterWorker', '{"worker":"node-1"}')).stderr).toContain('PermissionDenied');
    expect((await dasAsAdmin('token', 'create', 'me', '--certificate')).stderr).toContain('me.crt exists');
    await dasAsAdmin('token', 'revoke', id);
    await until('the certificate is refused', async () =>
      /Unauthenticated.*revoked/s.test((await call('ListWorkers')).stderr),
    );
  });
});
