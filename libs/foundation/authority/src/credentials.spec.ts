import { X509Certificate } from 'node:crypto';
import { decode } from '@nats-io/jwt';
import { type Authority, createAuthority } from './authority.js';
import { createClientKeys, issueClientCertificate, issueNatsCredential } from './client-credentials.js';
import { sealText, toNatsKey } from './nats-keys.js';
import { issueNodeCredential } from './node-credentials.js';
import { createRenewal, renewNodeCredential } from './renewal.js';
import { enrolNode, terms } from './testing/enrol-node.js';
import { createPrivateKeyPem, createRequest } from './x509.js';

const { now } = terms;
const serverAuth = '1.3.6.1.5.5.7.3.1';
const clientAuth = '1.3.6.1.5.5.7.3.2';
let authority: Authority;
let a: Awaited<ReturnType<typeof enrolNode>>;

beforeAll(async () => {
  authority = await createAuthority(now);
  a = await enrolNode(authority, 'a', 'control');
});

it.each(['bus.das.internal', 'BUS.das.internal', 'bus.das.internal.', '*.example.org'])(
  'gives no node the name %s',
  async (host) => {
    const certificateRequest = await createRequest(createPrivateKeyPem(), 'a', [host]);
    const issuing = issueNodeCredential(authority, { ...a.known, certificateRequest }, terms);
    await expect(issuing).rejects.toThrow('cannot contain');
  },
);

it('refuses a name that would match every sender', () =>
  expect(issueNodeCredential(authority, { ...a.known, name: '*' }, terms)).rejects.toThrow('needs a name'));

it('refuses a certificate request whose sender lacks the private key', async () => {
  const request = Buffer.from((await createClientKeys()).certificateRequest.replace(/-----.*-----/g, ''), 'base64');
  request[request.length - 1]! ^= 1;
  const certificateRequest = request.toString('base64');
  await expect(issueNodeCredential(authority, { ...a.known, certificateRequest }, terms)).rejects.toThrow(
    'signed with its key',
  );
});

it('gives a worker only the permissions of its role, and no certificate', async () => {
  const { credential } = await enrolNode(authority, 'w', 'worker');
  expect(decode(credential.natsJwt!)).toMatchObject({ name: 'w', iss: toNatsKey(authority.nats.roles.worker) });
  expect(credential.tls).toBeUndefined();
});

it('gives a client credentials that name its token, expire with it, and cannot serve', async () => {
  const token = { tokenId: 'abcdefghij', expiresAt: Math.ceil(now / 1_000) * 1_000 + 60_000 };
  const jwt = await issueNatsCredential(authority, { ...token, natsKey: a.known.natsKey });
  const iss = toNatsKey(authority.nats.roles.client);
  expect(decode(jwt)).toMatchObject({ name: token.tokenId, iss, exp: token.expiresAt / 1_000 });
  const certificateRequest = await createRequest(createPrivateKeyPem(), 'cluster', ['a']);
  const issued = new X509Certificate(await issueClientCertificate(authority, { ...token, certificateRequest, now }));
  expect({
    subject: issued.subject,
    subjectAltName: issued.subjectAltName,
    keyUsage: issued.keyUsage,
    ca: issued.ca,
  }).toEqual({ subject: 'CN=abcdefghij', subjectAltName: undefined, keyUsage: [clientAuth], ca: false });
  expect(Date.parse(issued.validTo)).toBe(token.expiresAt);
});

it('renews with the same hosts, and only for the known key', async () => {
  const b = await enrolNode(authority, 'b', 'control');
  const { request, open } = createRenewal(a.credential, now);
  const renewed = new X509Certificate(
    open(await renewNodeCredential(authority, request, a.known, terms)).tls?.certificate ?? '',
  );
  expect({ subjectAltName: renewed.subjectAltName, keyUsage: renewed.keyUsage }).toEqual({
    subjectAltName: 'DNS:a, IP Address:10.0.0.5',
    keyUsage: [serverAuth],
  });
  for (const known of [undefined, { ...a.known, natsKey: b.known.natsKey }])
    await expect(renewNodeCredential(authority, request, known, terms)).rejects.toThrow('was removed');
  const promoted = { ...a.known, role: 'authority' as const };
  await expect(renewNodeCredential(authority, request, promoted, terms)).rejects.toThrow('as an authority');
  const borrowed = { ...request, certificate: b.credential.tls?.certificate };
  await expect(renewNodeCredential(authority, borrowed, a.known, terms)).rejects.toThrow('has issued to a');
});

it('renews neither for an old request nor with the certificate of another CA', async () => {
  const old = createRenewal(a.credential, now - 600_001).request;
  await expect(renewNodeCredential(authority, old, a.known, terms)).rejects.toThrow('more than 10 minutes');
  const { request } = createRenewal(a.credential, now);
  const other = await createAuthority(now);
  await expect(renewNodeCredential(other, request, a.known, terms)).rejects.toThrow('has issued to a');
});

it('renews years after the end of a credential, also for other hosts', async () => {
  const later = { ...terms, now: now + 3 * 365 * 86_400_000 };
  const certificateRequest = await createRequest(a.credential.tls!.key, 'a', ['10.0.0.9']);
  const { request, open } = createRenewal(a.credential, later.now, certificateRequest);
  const renewed = open(await renewNodeCredential(authority, request, a.known, later));
  expect(renewed.expiresAt).toBeGreaterThan(later.now);
  expect(new X509Certificate(renewed.tls!.certificate).subjectAltName).toBe('DNS:a, IP Address:10.0.0.9');
});

it('gives nothing to an observer who repeats or changes a request', async () => {
  const { request } = createRenewal(a.credential, now);
  const observer = createRenewal((await enrolNode(authority, 'b', 'worker')).credential, now);
  const repeated = await renewNodeCredential(authority, request, a.known, terms);
  expect(Buffer.from(repeated.sealed, 'base64').toString()).not.toContain(a.credential.variablesKey);
  expect(() => observer.open(repeated)).toThrow('another request');
  const certificateRequest = await createRequest(createPrivateKeyPem(), 'a', []);
  for (const change of [{ replyKey: observer.request.replyKey }, { certificateRequest }, { at: now + 1 }])
    await expect(renewNodeCredential(authority, { ...request, ...change }, a.known, terms)).rejects.toThrow('key');
});

it('accepts no renewed credential of another CA', async () => {
  const { credential, known } = await enrolNode(authority, 'w', 'worker');
  const { request, open } = createRenewal(credential, now);
  const forged = await renewNodeCredential(await createAuthority(now), request, known, terms);
  expect(() => open(forged)).toThrow('another cluster');
});

it('accepts no credential that a removed control node can make, with the public CA and an earlier reply', async () => {
  const { credential, known } = await enrolNode(authority, 'w', 'worker');
  const { request, open } = createRenewal(credential, now);
  const earlier = await issueNodeCredential(authority, known, terms);
  const foreign = await issueNodeCredential(await createAuthority(now), known, terms);
  const ofOther = await issueNodeCredential(authority, { ...known, natsKey: a.known.natsKey }, terms);
  const changes = [
    { natsJwt: undefined, busToken: 'the password of its own broker' },
    { natsJwt: foreign.natsJwt },
    { natsJwt: ofOther.natsJwt },
    { expiresAt: 2 * earlier.expiresAt },
  ];
  for (const change of changes)
    expect(() => open(sealText(JSON.stringify({ ...earlier, ...change }), request.replyKey))).toThrow(
      'another cluster',
    );
});

it('renews a credential that has already expired by the clock of this machine', async () => {
  const { credential, known } = await enrolNode(authority, 'w', 'worker', { now: now - 365 * 86_400_000 });
  const { request, open } = createRenewal(credential, now);
  expect(open(await renewNodeCredential(authority, request, known, terms)).expiresAt).toBeGreaterThan(now);
});
