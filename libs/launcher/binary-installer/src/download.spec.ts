// @tier ci
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync } from 'node:fs';
import { type Server, createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import type { Env } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { startTlsTestServer } from '@das/testing/http';
import { needs } from '@das/testing/run';
import { download } from './download.js';

needs('bubblewrap');

const content = 'the archive';

/** Starts a server whose authority is not trusted yet. */
async function startOrigin() {
  const { url, caFile } = await startTlsTestServer((_, response) => response.end(content));
  const sha256 = createHash('sha256').update(content).digest('hex');
  const archive = { urls: [`${url}/a.deb`] as const, sha256, bytes: content.length };
  const fetchWith = async (env: Env) => String(await download(archive, { env, onBytes: () => undefined }));
  return { archive, caFile, fetchWith };
}

/** Makes a server a proxy, and returns the list to which it adds the target of each tunnel. */
function openTunnels(server: Server): string[] {
  const targets: string[] = [];
  server.on('connect', ({ url = '' }, client) => {
    targets.push(url);
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(client, connect(Number(url.split(':')[1]), '127.0.0.1'), client, () => undefined);
  });
  return targets;
}

describe('a download from a server with its own authority', () => {
  it('fails if that authority is not trusted, and names a variable that has had no effect', async () => {
    const { fetchWith } = await startOrigin();
    await expect(fetchWith({ SSL_CERT_FILE: '/missing.pem' })).rejects.toThrow(
      /self-signed certificate in certificate chain; SSL_CERT_FILE cannot be read.*missing.pem/,
    );
  });

  it.each(['SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS'])('trusts %s, also next to a wrong variable', async (name) => {
    const { caFile, fetchWith } = await startOrigin();
    expect(await fetchWith({ [name]: caFile, SSL_CERT_DIR: '/missing' })).toBe(content);
  });

  it('trusts SSL_CERT_DIR', async () => {
    const { caFile, fetchWith } = await startOrigin();
    const folder = createTestFolder();
    copyFileSync(caFile, join(folder, 'company.pem'));
    await promisify(execFile)('openssl', ['rehash', folder]);
    expect(await fetchWith({ SSL_CERT_DIR: `/missing:${folder}` })).toBe(content);
  });

  it('trusts the store of the system', async () => {
    const { archive, caFile } = await startOrigin();
    const store = ['--tmpfs', '/etc/ssl', '--ro-bind', caFile, '/etc/ssl/certs/ca-certificates.crt'];
    const program = `const { download } = await import(${JSON.stringify(join(__dirname, '../dist/download.js'))});
process.stdout.write(await download(${JSON.stringify(archive)}, { env: {}, onBytes() {} }));`;
    const words = ['--dev-bind', '/', '/', ...store, process.execPath, '--input-type=module', '-e', program];
    expect((await promisify(execFile)('bwrap', words)).stdout).toBe(content);
  });

  it('works through a proxy', async () => {
    const { caFile, fetchWith } = await startOrigin();
    await using proxy = createServer().listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    const targets = openTunnels(proxy);
    const env = { HTTPS_PROXY: `127.0.0.1:${(proxy.address() as AddressInfo).port}` };
    await expect(fetchWith(env)).rejects.toThrow('self-signed certificate');
    expect(await fetchWith({ ...env, SSL_CERT_FILE: caFile })).toBe(content);
    expect(targets).toHaveLength(2);
  });

  it('works through a proxy that has TLS itself', async () => {
    const { caFile, fetchWith } = await startOrigin();
    const proxy = await startTlsTestServer();
    const targets = openTunnels(proxy.server);
    // undici sends the host of a proxy as the server name of TLS, and Node.js 26 refuses an IP address there.
    const url = proxy.url.replace('127.0.0.1', 'localhost');
    expect(await fetchWith({ HTTPS_PROXY: url, SSL_CERT_FILE: proxy.caFile, NODE_EXTRA_CA_CERTS: caFile })).toBe(
      content,
    );
    expect(targets).toHaveLength(1);
  });
});
