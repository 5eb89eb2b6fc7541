import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type NodeRole, abortNodeItems, listPermissions } from '@das/contracts';
import { connectNats } from '@das/messaging';
import { type NatsServer, startNatsServer } from '@das/embedded-servers';
import { until } from '@das/testing';
import { needs } from '@das/testing/run';
import { type Authority, createAuthority } from './authority.js';
import { addNatsPermissions, changeAccount } from './change-account.js';
import { readRevocations, signAccount } from './nats-claims.js';
import { issueBusIdentity, readStoredAccounts, renderNatsAccess } from './nats-server.js';
import { revokeNatsKeys } from './revoke.js';
import { enrolNode, terms } from './testing/enrol-node.js';

needs('nats');

const { now } = terms;
let authority: Authority;
let dir: string;
let server: NatsServer;

async function enrol(name: string, role: NodeRole, options?: Parameters<typeof enrolNode>[3], issuer = authority) {
  const node = await enrolNode(issuer, name, role, options);
  const getCredential = () => ({ natsJwt: '', ...node.credential });
  const settings = { name, getCredential, sender: { node: name, isVerified: true }, timeoutMs: 20_000 };
  return { ...node, connect: (url = server.url) => connectNats({ url, ...settings }) };
}

beforeAll(async () => {
  authority = await createAuthority(now);
  dir = await mkdtemp(join(tmpdir(), 'das-authority-'));
  const paths = { accountsFolder: join(dir, 'accounts'), keyFile: join(dir, 'key'), certificateFile: join(dir, 'crt') };
  const { key, certificate } = await issueBusIdentity(authority, now);
  await Promise.all([writeFile(paths.keyFile, key), writeFile(paths.certificateFile, certificate)]);
  server = await startNatsServer({ dir, renderAccess: () => renderNatsAccess(authority, paths) });
});
afterAll(async () => {
  await server.stop();
  await rm(dir, { recursive: true });
});

it.each([
  ['in the name of another node', (subject: string) => subject.replace('{{name()}}', 'b')],
  ['to the system account', () => '$SYS.REQ.CLAIMS.UPDATE'],
])('lets no node send %s', async (_, toSubject) => {
  const own = listPermissions('worker').publish.find((subject) => !subject.includes('*'))!;
  const bus = await (await enrol('a', 'worker')).connect();
  const send = (subject: string) => bus.connection.request(subject, '', { timeout: 20_000 });
  try {
    await expect(send(own.replaceAll('{{name()}}', 'a'))).rejects.toThrow(/no responders/i);
    await expect(send(toSubject(own))).rejects.toThrow(/permissions violation for publish/i);
  } finally {
    await bus.close();
  }
});

it('refuses an expired credential', async () => {
  const expired = await enrol('a', 'worker', { now: now - 2 * terms.lifetimeMs });
  await expect(expired.connect()).rejects.toThrow(/authorization|authentication/i);
});

it('does not connect to a node that poses as the server', async () => {
  const { credential, connect } = await enrol('a', 'control', { hosts: ['127.0.0.1', 'localhost'] });
  const file = join(dir, 'impostor.pem');
  await writeFile(file, `${credential.tls?.certificate}${credential.tls?.key}`);
  const renderAccess = async () => `tls { cert_file: "${file}", key_file: "${file}", timeout: 10 }`;
  const impostor = await startNatsServer({ dir: join(dir, 'impostor'), renderAccess });
  await expect(connect(impostor.url).finally(() => impostor.stop())).rejects.toThrow(/altnames/);
});

it('does not connect to the server of another authority', async () => {
  const foreign = await enrol('a', 'worker', {}, await createAuthority(now));
  await expect(foreign.connect()).rejects.toThrow('certificate');
});

it('keeps a revocation when the server restarts', async () => {
  const removed = await enrol('a', 'worker');
  const other = await enrol('b', 'worker');
  await (await removed.connect()).close();
  await revokeNatsKeys(authority, [removed.known.natsKey], { url: server.url }, now);
  await expect(removed.connect()).rejects.toThrow(/authorization|authentication/i);
  await server.restart();
  await expect(removed.connect()).rejects.toThrow(/authorization|authentication/i);
  await (await other.connect()).close();
});

it('forgets a revocation after its end, so that temporary nodes do not fill the account', async () => {
  const ended = await enrol('a', 'worker');
  const later = await enrol('b', 'worker');
  await revokeNatsKeys(authority, [ended.known.natsKey], { url: server.url }, now, 3_600_000);
  await expect(ended.connect()).rejects.toThrow(/authorization|authentication/i);
  await revokeNatsKeys(authority, [later.known.natsKey], { url: server.url }, now + 7_200_000);
  await (await ended.connect()).close();
});

it('adds the permissions that an earlier version lacks, and a rejected subscription then works', async () => {
  const address = { url: server.url };
  const { access } = abortNodeItems;
  const earlier = jest.replaceProperty(abortNodeItems, 'access', { ...access, from: 'authority', to: 'authority' });
  const change = jest.fn().mockImplementationOnce((jwt) => signAccount(authority, readRevocations(authority, jwt)));
  await changeAccount(authority, address, now, change).finally(() => earlier.restore());
  const worker = await enrol('a', 'worker');
  const control = await enrol('b', 'control');
  const receiver = await worker.connect();
  const sender = await control.connect();
  const handle = jest.fn(async () => undefined);
  const send = () =>
    sender.publish({ subject: 'das.v1.execution.a.abort.b', payload: new Uint8Array(0), envelope: {} });
  try {
    await receiver.subscribe('das.v1.execution.a.abort.*', {}, handle);

    expect(await addNatsPermissions(authority, address, now)).toBe(true);

    await until(() => send().then(() => handle.mock.calls.length > 0));
    expect(await addNatsPermissions(authority, address, now)).toBe(false);
  } finally {
    await Promise.all([receiver.close(), sender.close()]);
  }
});

it('does not sign an unchanged account again, because it would replace the newer one of another server', async () => {
  const accountsFolder = join(dir, 'accounts');
  const [stored] = await readStoredAccounts(authority, [accountsFolder]);
  const later = jest.useFakeTimers({ now: now + 600_000, advanceTimers: true });
  const rendered = renderNatsAccess(authority, { accountsFolder, keyFile: '', certificateFile: '' });
  expect(await rendered.finally(() => later.useRealTimers())).toContain(stored);
});

it('gives a new server the revocations of the other servers', async () => {
  const removed = await enrol('a', 'worker');
  await revokeNatsKeys(authority, [removed.known.natsKey], { url: server.url }, now);
  await server.stop();
  const folders = { accountsFolder: join(dir, 'new'), otherFolders: [join(dir, 'accounts')] };
  const paths = { ...folders, keyFile: join(dir, 'key'), certificateFile: join(dir, 'crt') };
  server = await startNatsServer({ dir, renderAccess: () => renderNatsAccess(authority, paths) });
  await expect(removed.connect()).rejects.toThrow(/authorization|authentication/i);
});
