import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { type Server, createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { acceptUpgrade, dialUpgrade, requestHttp } from '@das/platform/basics';
import { FakeClock } from '@das/testing';
import { TlsTerminator } from './tls-terminator.js';

/** Creates a certificate that is its own CA. */
function createIdentity(name: string, key = 'ec -pkeyopt ec_paramgen_curve:P-256') {
  const words = `req -x509 -newkey ${key} -noenc -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1 -keyout -`;
  const text = execFileSync('openssl', words.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  const at = text.indexOf('-----BEGIN CERTIFICATE');
  return { key: text.slice(0, at), cert: text.slice(at) };
}

describe('a TlsTerminator', () => {
  const first = createIdentity('first');
  const second = createIdentity('second');
  const own = createIdentity('own', 'rsa:2048');
  let server: Server;
  let front: TlsTerminator;
  let clock: FakeClock;
  let port: number;
  beforeEach(async () => {
    server = createServer((request, response) => request.pipe(response));
    front = new TlsTerminator(server, (clock = new FakeClock()), own);
    front.renew(first, first.cert);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    port = (server.address() as AddressInfo).port;
  });
  afterEach(async () => {
    front.closeConnections();
    await once(server.close(), 'close');
  });
  const echo = async (ca: string, body = 'a') =>
    (await requestHttp(`https://127.0.0.1:${port}`, { method: 'POST', body, ca })).text();

  it("presents the cluster's certificate to clients of its CA, and the user's certificate to others", async () => {
    const body = 'x'.repeat(300_000);
    expect((await echo(first.cert, body)).length).toBe(body.length);
    expect(await echo(own.cert)).toBe('a');
    const browser = connectTls({ port, host: '127.0.0.1', ca: own.cert });
    await once(browser, 'secureConnect');
    browser.destroy();
  });

  it('uses a renewed certificate for new connections, and keeps the open ones', async () => {
    await echo(first.cert);
    await expect(echo(second.cert)).rejects.toMatchObject({ code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
    front.renew(second, second.cert);
    expect(await echo(second.cert)).toBe('a');
    expect(await echo(first.cert)).toBe('a');
  });

  it('tells a client without TLS what to change', async () => {
    const response = await requestHttp(`http://127.0.0.1:${port}/v1/jobs`);
    expect(response.status).toBe(400);
    expect(await response.text()).toEqual(expect.stringContaining('by https://'));
  });

  it('passes on a file stream without TLS, and nothing else', async () => {
    server.on('upgrade', (_, socket) => (acceptUpgrade(socket), socket.pipe(socket)));
    const stream = await dialUpgrade(`https://127.0.0.1:${port}/v1/streams/a`);
    clock.advance(10_000);
    stream.write('echo');
    expect(String(await once(stream, 'data'))).toBe('echo');
    expect('encrypted' in stream).toBe(false);
    expect((await requestHttp(`http://127.0.0.1:${port}/v1/streams/a`)).status).toBe(400);
  });

  it('gets a stream within TLS if the plain request is refused, as by a proxy', async () => {
    server.on('upgrade', (_, socket) => acceptUpgrade(socket));
    expect('encrypted' in (await dialUpgrade(`https://127.0.0.1:${port}/below/v1/streams/a`))).toBe(true);
  });

  it('closes a connection that sends nothing', async () => {
    const silent = connect(port, '127.0.0.1');
    await once(server, 'connection');
    clock.advance(10_000);
    await once(silent, 'close');
  });
});
