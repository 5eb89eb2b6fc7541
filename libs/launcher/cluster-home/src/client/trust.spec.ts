import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type Authority, createAuthority, issueBusIdentity, issueServerIdentity } from '@das/authority';
import { computePin, requestHttp } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { startTestServer } from '@das/testing/http';
import { resolveEndpoint } from './endpoint.js';
import { createHomeAgent } from './trust.js';

const token = 'das_abcdefghij_secret';
let cluster: Authority;
let stranger: Authority;
let home: string;

beforeAll(async () => {
  [cluster, stranger] = [await createAuthority(Date.now()), await createAuthority(Date.now())];
  home = createTestFolder();
});

const issue = ({ ca }: Authority) => issueServerIdentity(ca, { name: 'node', address: '127.0.0.1' }, Date.now());
const pin = () => ({ DAS_TOKEN: `${token}.${computePin(cluster.ca.certificate)}` });

function trust({ ca }: Authority) {
  writeFileSync(join(home, 'trusted.crt'), ca.certificate);
  return { DAS_CA_FILE: join(home, 'trusted.crt') };
}

/** Acts as a client of a server that offers the certificates of `offered` as its CA. Returns the received token, or the error. */
async function visit(identity: ReturnType<typeof issue>, offered: Authority[], env: object): Promise<unknown> {
  const { key, certificate } = await identity;
  const server = createServer({ key, cert: certificate }, ({ headers }, response) =>
    response.end(headers.authorization ?? offered.map(({ ca }) => ca.certificate).join('')),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  try {
    const endpoint = await resolveEndpoint({ url, home }, { cwd: home, env: { HOME: home, DAS_TOKEN: token, ...env } });
    return await (await requestHttp(url, { ...endpoint, headers: { authorization: endpoint.token! } })).text();
  } catch (error) {
    return (error as { code?: string }).code;
  } finally {
    server.close().closeAllConnections();
  }
}

describe('a client', () => {
  const unknownCa = 'UNABLE_TO_VERIFY_LEAF_SIGNATURE';

  it.each([
    ['with the pinned CA', () => visit(issue(cluster), [cluster], pin())],
    ['with the CA of DAS_CA_FILE', () => visit(issue(cluster), [], trust(cluster))],
  ])('sends its token to a node %s', async (_, run) => expect(await run()).toBe(token));

  it.each([
    ['has another CA than the pin', () => visit(issue(stranger), [stranger], pin()), 'PIN_MISMATCH'],
    ['offers no CA', () => visit(issue(stranger), [], pin()), 'PIN_MISMATCH'],
    [
      'matches DAS_CA_FILE, but not the pin',
      () => visit(issue(stranger), [stranger], { ...pin(), ...trust(stranger) }),
      'PIN_MISMATCH',
    ],
    ['offers a copy of the pinned CA', () => visit(issue(stranger), [cluster], pin()), unknownCa],
    ['appends its own CA to the pinned one', () => visit(issue(stranger), [cluster, stranger], pin()), unknownCa],
    ['has another CA than DAS_CA_FILE', () => visit(issue(stranger), [stranger], trust(cluster)), unknownCa],
    ['has a CA that nothing names', () => visit(issue(cluster), [cluster], {}), unknownCa],
    [
      'has a certificate for another name',
      () => visit(issueBusIdentity(cluster, Date.now()), [cluster], pin()),
      'ERR_TLS_CERT_ALTNAME_INVALID',
    ],
  ])('refuses a server that %s', async (_, run, code) => expect(await run()).toBe(code));

  it('does not use a token with a pin without TLS', async () => {
    const resolving = resolveEndpoint(
      { url: 'http://127.0.0.1:1', home },
      { cwd: home, env: { HOME: home, ...pin() } },
    );
    await expect(resolving).rejects.toThrow('so it is not sent to http://127.0.0.1:1');
  });

  it('does not connect to a port that no running node of its home has', async () => {
    const url = await startTestServer((_, response) => response.end());
    await expect(requestHttp(url, { plainAgent: createHomeAgent(home) })).rejects.toThrow('the node has stopped');
  });
});
