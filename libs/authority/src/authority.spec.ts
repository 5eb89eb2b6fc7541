import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NodeRole } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { connectNats } from '@das/messaging';
import { type NatsServer, startNatsServer } from '@das/supervisor';
import { type Authority, createAuthority } from './authority.js';
import { issueBusIdentity, readStoredAccounts, renderNatsAccess } from './nats-server.js';
import { createNodeKeys, issueNodeCredential, toNodeCredential } from './node-credentials.js';
import { createRenewalRequest, renewNodeCredential } from './renewal.js';
import { revokeNatsKeys } from './revoke.js';
import { createPrivateKeyPem, createRequest } from './x509.js';

const now = Date.now();
const terms = { now, lifetimeMs: 600_000, like: { variablesKey: 'key', natsJwt: '' } };
let authority: Authority;
let dir: string;
let server: NatsServer;

async function enrol(name: string, role: NodeRole, issuer = authority) {
  const keys = await createNodeKeys(name, ['10.0.0.5']);
  const credential = toNodeCredential(await issueNodeCredential(issuer, { name, role, ...keys }, terms), keys);
  const getCredential = () => ({ natsJwt: '', ...credential });
  const connect = () => connectNats({ url: server.url, name, getCredential });
  return { credential, connect, known: { name: parseNodeId(name), role, natsKey: keys.natsKey } };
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

it.each(['bus.das.internal', 'BUS.das.internal', 'bus.das.internal.', '*.example.org'])(
  'gives no node the name %s',
  async (host) => {
    const certificateRequest = await createRequest(createPrivateKeyPem(), 'a', [host]);
    const { known } = await enrol('a', 'control');
    await expect(issueNodeCredential(authority, { ...known, certificateRequest }, terms)).rejects.toThrow(
      'cannot contain',
    );
  },
);

it('refuses a name that would match every sender', () => expect(enrol('*', 'worker')).rejects.toThrow('needs a name'));

it('renews with the same hosts, and only for the known key', async () => {
  const [a, b] = [await enrol('a', 'control'), await enrol('b', 'control')];
  const request = createRenewalRequest(a.credential, now);
  const renewed = new X509Certificate(
    (await renewNodeCredential(authority, request, a.known, terms)).certificate ?? '',
  );
  expect([renewed.subjectAltName, renewed.keyUsage]).toEqual(['DNS:a, IP Address:10.0.0.5', ['1.3.6.1.5.5.7.3.1']]);
  for (const known of [undefined, { ...a.known, natsKey: b.known.natsKey }])
    await expect(renewNodeCredential(authority, request, known, terms)).rejects.toThrow('was removed');
  const promoted = { ...a.known, role: 'authority' as const };
  await expect(renewNodeCredential(authority, request, promoted, terms)).rejects.toThrow('as an authority');
  const borrowed = { ...request, certificate: b.credential.tls?.certificate };
  await expect(renewNodeCredential(authority, borrowed, a.known, terms)).rejects.toThrow('has issued to a');
});

it('does not connect to the server of another authority', async () => {
  const foreign = await enrol('a', 'worker', await createAuthority(now));
  await expect(foreign.connect()).rejects.toThrow('certificate');
});

it('keeps a revocation when the server restarts', async () => {
  const [removed, other] = [await enrol('a', 'worker'), await enrol('b', 'worker')];
  await (await removed.connect()).close();
  await revokeNatsKeys(authority, [removed.known.natsKey], { url: server.url }, now);
  await expect(removed.connect()).rejects.toThrow(/authorization|authentication/i);
  await server.restart();
  await expect(removed.connect()).rejects.toThrow(/authorization|authentication/i);
  await (await other.connect()).close();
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
