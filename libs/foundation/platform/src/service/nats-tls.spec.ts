import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type NatsServer, findNatsServer, startNatsServer } from '@das/embedded-servers';
import { openTestTunnel } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { SystemClock } from '../clock.js';
import { loadCommonConfig } from '../common-config.js';
import { createLogger } from '../logging.js';
import { connectToNats } from './connect.js';

describe('the connection to NATS', () => {
  needs('nats');
  let dir: string;
  let plain: NatsServer;
  let secure: NatsServer;
  const file = (name: string): string => join(dir, name);

  beforeAll(async () => {
    dir = createTestFolder();
    const certificate = ['-keyout', file('key.pem'), '-out', file('cert.pem'), '-subj', '/CN=localhost'];
    const names = ['-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1,DNS:broker.invalid,IP:192.0.2.7'];
    execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', ...certificate, ...names], {
      stdio: 'pipe',
    });
    const binary = file('nats-with-tls');
    const program = findNatsServer(process.env['PATH']);
    const flags = `--tls --tlscert ${file('cert.pem')} --tlskey ${file('key.pem')}`;
    writeFileSync(binary, `#!/bin/sh\nexec ${program} "$@" ${flags}\n`, { mode: 0o755 });
    plain = await startNatsServer({ dir: file('plain') });
    secure = await startNatsServer({ dir: file('secure'), binary });
  });
  afterAll(async () => {
    await plain?.stop();
    await secure?.stop();
  });

  const connect = async ({ port, token }: NatsServer, scheme: string, env: Record<string, string> = {}) => {
    const url = `${scheme}://127.0.0.1:${port}`;
    const config = loadCommonConfig({ DAS_NODE: 'n1', DAS_NATS_URL: url, DAS_NATS_TOKEN: token, ...env });
    const log = createLogger({ node: config.DAS_NODE, service: 'test', level: 'error' });
    const bus = await connectToNats(config, 'test', new SystemClock(), log);
    const isEncrypted = bus.connection.info?.tls_required === true;
    await bus.close();
    return isEncrypted;
  };

  it('fails at once if the URL has tls:// and the server has no TLS', async () => {
    await expect(connect(plain, 'tls')).rejects.toThrow(/no TLS connection to NATS.*the token was not sent/);
    await expect(connect(plain, 'nats', { DAS_BROKER_CA: file('cert.pem') })).rejects.toThrow(/no TLS connection/);
    expect(await connect(plain, 'nats')).toBe(false);
  });

  it('is encrypted and verifies the server with the CA of DAS_BROKER_CA', async () => {
    expect(await connect(secure, 'tls', { DAS_BROKER_CA: file('cert.pem') })).toBe(true);
    await expect(connect(secure, 'tls')).rejects.toMatchObject({
      message: expect.stringMatching(/self-signed certificate/),
      hint: expect.stringContaining('DAS_BROKER_CA'),
    });
  });

  it('verifies the IP address of the URL, and not the name localhost', async () => {
    const other = await startNatsServer({ dir: file('other'), binary: file('nats-with-tls'), host: '127.0.0.2' });
    const env = { DAS_BROKER_CA: file('cert.pem'), DAS_NATS_URL: `tls://127.0.0.2:${other.port}` };
    await expect(connect(other, 'tls', env).finally(() => other.stop())).rejects.toThrow(/altnames.*127\.0\.0\.2/);
    const byName = { ...env, DAS_NATS_URL: `tls://localhost:${secure.port}` };
    expect(await connect(secure, 'tls', byName)).toBe(true);
  });

  it('sends the token to an announced server only if its certificate names a given host', async () => {
    const env = { DAS_BROKER_CA: file('cert.pem'), DAS_NATS_FALLBACK_URL: `tls://localhost:${secure.port}` };
    const connectFor = (host: string) => connect(secure, 'tls', { ...env, DAS_NATS_URL: `tls://${host}:1` });
    expect(await connectFor('127.0.0.1')).toBe(true);
    await expect(connectFor('127.0.0.2')).rejects.toThrow(/altnames.*the token was not sent/);
  });

  it('verifies the host of the URL, and not the loopback address, through a tunnel', async () => {
    using _tunnel = await openTestTunnel(file(''), secure.port);
    const env = { DAS_BROKER_CA: file('cert.pem'), DAS_TUNNEL_FOLDER: file('') };
    const connectTo = (host: string) => connect(secure, 'tls', { ...env, DAS_NATS_URL: `tls://${host}:1` });
    for (const host of ['broker.invalid', '192.0.2.7']) expect(await connectTo(host)).toBe(true);
    for (const host of ['other.invalid', '192.0.2.8']) await expect(connectTo(host)).rejects.toThrow(/altnames/);
  });

  it('reports a CA file that cannot be read', async () => {
    await expect(connect(secure, 'tls', { DAS_BROKER_CA: file('none.pem') })).rejects.toThrow(
      /DAS_BROKER_CA: cannot be read.*none\.pem/,
    );
  });
});
