// @tier release
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { type NodeCredential, busTlsName } from '@das/contracts';
import { getJoinHome } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { connect, jwtAuthenticator } from '@nats-io/transport-node';
import { Gate, allowGates, waitForHeldParts } from '../support/gate.js';
import { clusterForTests, patientDetectors } from '../support/harness.js';
import { runAtHome } from './homes.js';
import { inviteMachine } from './invite.js';

const folder = createTestFolder();
const home = join(folder, 'far');
const running = clusterForTests({ nodes: 1, slots: 1, sandbox: true });
const runAtWorker = (...words: string[]) =>
  runAtHome(home, words, folder, { ...patientDetectors, ...allowGates, DAS_SLOTS: '1' });
afterAll(() => runAtWorker('down'));

/** Calls `use` with the address of a port that leads through a tunnel to the broker. */
async function withBusTunnel<T>(use: (servers: string) => Promise<T>): Promise<T> {
  const tunnel = await running.cluster.openTunnel('bus');
  const server = createServer((socket) => void pipeline(socket, tunnel, socket, () => undefined));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return use(`127.0.0.1:${(server.address() as AddressInfo).port}`).finally(() => server.close());
}

describe('a loopback cluster', () => {
  it('admits a worker in the middle of a job, whose credential has only the rights of a worker in a tunnel', async () => {
    using gate = new Gate();
    const rest = running.node(1);
    const { id } = await rest.submit({ ...gate.createJob(), input: { range: [0, 12] }, itemsPerPart: 1 });
    await waitForHeldParts(rest, id, 'node-1');
    const invitation = await inviteMachine(running.cluster);
    expect(await runAtWorker('join', ...invitation, '--name', 'far', '--detach')).toMatchObject({ code: 0 });
    await waitForHeldParts(rest, id, 'far');
    gate.open();
    expect(await running.waitForEnd(id)).toMatchObject({ state: 'succeeded' });
    expect(await rest.results(id)).toBe(Array.from({ length: 12 }, (_, item) => `${item * 2}\n`).join(''));

    const file = join(getJoinHome(home), 'credentials/far.json');
    const { ca, natsJwt = '', natsSeed } = JSON.parse(await readFile(file, 'utf8')) as NodeCredential;
    const login = {
      tls: { ca, servername: busTlsName },
      authenticator: jwtAuthenticator(natsJwt, Buffer.from(natsSeed)),
    };
    await withBusTunnel(async (servers) => {
      const nats = await connect({ servers, ...login, inboxPrefix: '_INBOX.node.far' });
      try {
        for (const sender of ['me', 'far', 'cluster'])
          await expect(nats.request(`das.v1.jobs.list.${sender}`, '{}')).rejects.toThrow('Permissions Violation');
      } finally {
        await nats.close();
      }
    });
  });

  it('admits no control node', async () => {
    await expect(inviteMachine(running.cluster, '--role', 'control')).rejects.toThrow('admits only workers');
  });

  it('gives no right to a tunnel: the broker refuses even the token, and the API has TLS and needs a token', async () => {
    for (const login of [{}, { token: running.cluster.token }])
      await withBusTunnel((servers) =>
        expect(connect({ servers, tls: null, ...login })).rejects.toThrow('Authorization Violation'),
      );
    const api = connectTls({ socket: await running.cluster.openTunnel('api'), ca: running.ca, host: '127.0.0.1' });
    api.write('GET /v1/jobs HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n');
    expect(Buffer.concat(await api.toArray()).toString()).toMatch(/^HTTP\/1.1 401/);
  });

  it('serves plain HTTP, and only the right token in NATS', async () => {
    const { urls, natsUrl: servers, token } = running.cluster;
    expect(urls[0]).toMatch(/^http:/);
    for (const login of [{}, { token: `${token}x` }])
      await expect(connect({ servers, ...login })).rejects.toThrow('Authorization Violation');
    const nats = await connect({ servers, token });
    const reply = await nats.request('das.v1.jobs.list.me', '{}', { timeout: 60_000 }).finally(() => nats.close());
    expect(reply.json()).toHaveProperty('jobs');
  });
});
