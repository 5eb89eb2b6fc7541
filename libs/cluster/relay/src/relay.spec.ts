import { once } from 'node:events';
import { mkdirSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { getTunnelSocket } from '@das/platform/basics';
import { freePort } from '@das/embedded-servers';
import { FakeClock, until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { ClusterRelay } from './cluster-relay.js';
import { unverifiedConnectionLimits } from './unverified-connections.js';
import { Relay, type RelayOptions } from './relay.js';
import { relayLimits } from './uplink.js';

const host = '127.0.0.1';
const ok = 'HTTP/1.1 200 OK\r\n\r\n';
const cleanUps: (() => unknown)[] = [];
afterEach(() => Promise.all(cleanUps.splice(0).map((cleanUp) => cleanUp())));

async function serve(onSocket: (socket: Socket) => unknown, port = 0): Promise<number> {
  const server = createServer((socket) => {
    cleanUps.push(() => socket.destroy());
    onSocket(socket.on('error', () => undefined));
  });
  cleanUps.push(() => server.close());
  await once(server.listen(port, host), 'listening');
  return (server.address() as AddressInfo).port;
}

/** A neighbour that replies to the request for its route with `route`, and to CONNECT with `tunnel`. */
const serveNeighbour = (route: string, tunnel = ''): Promise<number> =>
  serve((socket) => socket.once('data', (data) => socket.write(String(data).startsWith('GET') ? route : tunnel)));

/** Each relay has its own clock, so a relay is silent or loses a neighbour only if a test advances its clock. */
async function startRelay(name: string, upstream: number[] | RelayOptions['upstream'], tunnelsMax = 10) {
  const clock = new FakeClock();
  const addresses = Array.isArray(upstream) ? upstream.map((port: number) => ({ host, port })) : upstream;
  const relay = new Relay({ name, upstream: addresses, clock, tunnelsMax });
  cleanUps.push(() => relay.close());
  return { relay, clock, port: await relay.listenForNeighbours(0, host) };
}

async function startRoot(tunnelsMax?: number, greeting = 'API') {
  const broker = await serve((socket) => {
    socket.write('INFO ');
    socket.on('data', (data) => (String(data) === 'quit' ? socket.end(data) : socket.write(data)));
  });
  const plain = await serve((socket) => socket.write('PLAIN'));
  const api = await serve((socket) => socket.write(greeting) && greeting !== 'API' && socket.pipe(socket));
  const servers = {
    listBrokerUrls: () => [`mqtt://${host}:${broker}`],
    listApiUrls: () => [`http://${host}:${plain}`, `https://${host}:${api}`],
  };
  const root = await startRelay('root', servers, tunnelsMax);
  await until(() => root.relay.route !== null);
  return root;
}

function send(to: number | string, text: string) {
  const socket = (typeof to === 'number' ? connect(to, host) : connect(to)).on('error', () => undefined);
  cleanUps.push(() => socket.destroy());
  let received = '';
  socket.on('data', (data) => (received += String(data))).write(text);
  const closed = new Promise<string>((resolve) => socket.once('close', () => resolve(received)));
  return { socket, closed, receive: (part: string) => until(() => received.includes(part)) };
}
const openTunnel = (port: number, target = 'bus', headers = '', body = '') =>
  send(port, `CONNECT ${target} HTTP/1.1\r\n${headers}\r\n${body}`);
const waitForRoute = ({ relay }: { relay: Relay }, route: string) => until(() => String(relay.route) === route);

describe('a relay', () => {
  it('carries a tunnel over several hops, with its first and last bytes', async () => {
    const next = await startRelay('next', [(await startRoot()).port]);
    await waitForRoute(next, 'next,root');
    const tunnel = openTunnel(next.port, 'bus', '', 'early');
    await tunnel.receive(`${ok}INFO early`);
    tunnel.socket.write('quit');
    expect(await tunnel.closed).toBe(`${ok}INFO earlyquit`);
  });

  it('leads to an API with TLS, for a limited time', async () => {
    const root = await startRoot();
    const next = await startRelay('next', [root.port]);
    await waitForRoute(next, 'next,root');
    const tunnel = openTunnel(next.port, 'api');
    await tunnel.receive('API');
    tunnel.socket.write('busy');
    await root.clock.advanceAsync(unverifiedConnectionLimits.apiMs);
    expect(await tunnel.closed).toBe(`${ok}API`);
  });

  it('keeps a tunnel in which the API has accepted a file stream', async () => {
    const { port, clock } = await startRoot(undefined, 'HTTP/1.1 101 Switching Protocols');
    const tunnel = openTunnel(port, 'api');
    await tunnel.receive('101');
    for (const text of ['one', 'two']) {
      tunnel.socket.write(text);
      await tunnel.receive(text);
      await clock.advanceAsync(unverifiedConnectionLimits.apiMs);
    }
  });

  it('closes a silent tunnel, and keeps a used one', async () => {
    const { port, clock } = await startRoot();
    const silent = openTunnel(port);
    const used = openTunnel(port);
    await Promise.all([silent.receive('INFO'), used.receive('INFO')]);
    used.socket.write('one');
    await used.receive('one');
    await clock.advanceAsync(unverifiedConnectionLimits.provenMs);
    await silent.closed;
    used.socket.write('two');
    await used.receive('two');
  });

  it('limits the connections of one address that are not proven', async () => {
    const { port } = await startRoot();
    const follow = () => send(port, 'GET /v1/route HTTP/1.1\r\nHost: x\r\n\r\n');
    await Promise.all(
      Array.from({ length: unverifiedConnectionLimits.perAddress }, () => once(follow().socket, 'data')),
    );
    expect(await follow().closed).toBe('');
    const other = connect({ port, host, localAddress: '127.0.0.2' });
    cleanUps.push(() => other.destroy());
    other.write('CONNECT bus HTTP/1.1\r\n\r\n');
    expect(String(await once(other, 'data'))).toContain(ok);
  });

  it('closes the tunnels of a lost neighbour, and uses another one', async () => {
    const spare = await serveNeighbour(`${ok}["b","c"]\n`, `${ok}spare`);
    const root = await startRoot();
    const leaf = await startRelay('leaf', [spare, root.port]);
    await waitForRoute(leaf, 'leaf,root');
    const tunnel = openTunnel(leaf.port);
    await tunnel.receive('INFO');
    root.relay.close();
    await tunnel.closed;
    await waitForRoute(leaf, 'leaf,b,c');
    await openTunnel(leaf.port).receive('spare');
  });

  it('loses a neighbour that is silent for 1.5 s, and tells its followers', async () => {
    const leaf = await startRelay('leaf', [await serveNeighbour(`${ok}["a"]\n`, ok)]);
    await waitForRoute(leaf, 'leaf,a');
    const tunnel = openTunnel(leaf.port);
    const follower = send(leaf.port, 'GET /v1/route HTTP/1.1\r\nHost: x\r\n\r\n');
    await Promise.all([tunnel.receive(ok), follower.receive('["leaf","a"]\n')]);
    await leaf.clock.advanceAsync(1_500);
    expect(leaf.relay.route).toEqual(['leaf', 'a']);
    await leaf.clock.advanceAsync(500);
    await Promise.all([tunnel.closed, follower.receive('null\n')]);
  });

  it('has no route until a server of the broker accepts a connection', async () => {
    const ports = [await freePort(), await freePort()];
    const listBrokerUrls = () => ports.map((port) => `nats://${host}:${port}`);
    const root = await startRelay('root', { listBrokerUrls });
    expect(await openTunnel(root.port).closed).toContain(' 502 ');
    await serve(() => undefined, ports[1]);
    await until(async () => {
      await root.clock.advanceAsync(relayLimits.beatMs);
      return root.relay.route !== null;
    });
  });

  it('refuses more tunnels than its limit, until one closes', async () => {
    const { port } = await startRoot(1);
    const first = openTunnel(port);
    await first.receive('INFO');
    expect(await openTunnel(port).closed).toContain(' 503 ');
    first.socket.destroy();
    await until(async () => (await openTunnel(port, 'bus', '', 'quit').closed).includes('INFO'));
  });
});

describe('a hostile neighbour', () => {
  it.each([
    ['another target', 403, 'example.com:22', ''],
    ['an unknown target', 403, 'database', ''],
    ['an invalid name', 400, 'bus', 'Via: a b\r\n'],
    ['a cycle', 508, 'bus', 'Via: a, root\r\n'],
    ['too many hops', 508, 'bus', `Via: ${Array.from({ length: 32 }, (_, index) => `n${index}`).join(', ')}\r\n`],
    ['large headers', 431, 'bus', `Via: ${'a'.repeat(5_000)}\r\n`],
  ])('gets no tunnel with %s', async (_, status, target, headers) => {
    expect(await openTunnel((await startRoot()).port, target, headers).closed).toContain(` ${status} `);
  });

  it('cannot request another path, or several routes on one connection', async () => {
    const { port } = await startRoot();
    expect(await send(port, 'GET /v1/jobs HTTP/1.1\r\nHost: x\r\n\r\n').closed).toContain(' 404 ');
    await send(port, 'GET /v1/route HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(2)).closed;
  });

  it.each([
    ['another protocol', 'INFO {}\r\n'],
    ['another status', 'HTTP/1.1 404 Not Found\r\n\r\n["a"]\n'],
    ['large headers', `HTTP/1.1 200 OK\r\nX: ${'a'.repeat(5_000)}\r\n\r\n["a"]\n`],
    ['an invalid name', `${ok}["\\u001b[2J"]\n`],
    ['an endless line', ok + ' '.repeat(5_000)],
    ['a flood of lines', ok + '["a"]\n'.repeat(20_000)],
  ])('is not used after %s', async (_, reply) => {
    const { relay } = await startRelay('leaf', [await serveNeighbour(reply)]);
    await until(() => relay.listReasons()[0]?.includes('not a relay'));
    expect(relay.route).toBeNull();
  });

  it.each(['HTTP/1.1 503 Full\r\n\r\n', 'nonsense\r\n'])(
    'is avoided if it replies to a tunnel with %j',
    async (reply) => {
      const honest = await serveNeighbour(`${ok}["b","c"]\n`, `${ok}honest`);
      const leaf = await startRelay('leaf', [await serveNeighbour(`${ok}["a"]\n`, reply), honest]);
      await waitForRoute(leaf, 'leaf,a');
      expect(await openTunnel(leaf.port).closed).toContain(' 502 ');
      await waitForRoute(leaf, 'leaf,b,c');
      await openTunnel(leaf.port).receive('honest');
    },
  );
});

describe('the relay of a cluster', () => {
  function start(ports: number[]) {
    const home = join(createTestFolder(), 'long'.repeat(30));
    const clock = new FakeClock();
    mkdirSync(home);
    const servers = { listBrokerUrls: () => [] };
    const via = ports.map((port) => ({ host, port }));
    const env = { DAS_CONNECT_TIMEOUT_MS: '300' };
    const relay = new ClusterRelay({ name: 'me', home, via, env, servers, clock, note: () => undefined });
    cleanUps.push(() => relay.stop());
    return { relay, home, clock };
  }
  /** Advances the clock until the start has ended. Returns its error. */
  async function finish(started: Promise<void>, clock: FakeClock): Promise<unknown> {
    let outcome: unknown;
    void started.then(() => 'started', String).then((text) => (outcome = text));
    return until(async () => outcome ?? void (await clock.advanceAsync(50)));
  }

  it('names each neighbour with its reason if there is no route', async () => {
    const ports = [await freePort(), await serve(() => undefined), await serveNeighbour(`${ok}null\n`)];
    const { relay } = await startRelay('me', [...ports, await serveNeighbour(`${ok}["a","me"]\n`)]);
    const reasons = /: refused .*: silent .*: no route \(it reaches .*: no route \(its route contains/;
    await until(() => reasons.test(relay.listReasons().join()));
    const cluster = start(ports);
    expect(await finish(cluster.relay.start(), cluster.clock)).toMatch(
      new RegExp(`no route to the cluster within 0.3 s: ${ports.map((port) => `${host}:${port}: `).join('.*')}`),
    );
  });

  it('gives the nodes the route, and private sockets, also in a long home', async () => {
    const { relay, home, clock } = start([(await startRoot()).port]);
    void relay.start().catch(() => undefined);
    await until(async () => {
      if (!readdirSync(relay.nodeEnv['DAS_TUNNEL_FOLDER']!).includes('api')) return false;
      await clock.advanceAsync(50);
      return readFileSync(join(home, 'route.json'), 'utf8') === '["root"]\n';
    });
    expect(relay.nodeEnv).toMatchObject({ DAS_GOSSIP_NETWORK: 'bus', DAS_ROUTE_FILE: join(home, 'route.json') });
    const folder = relay.nodeEnv['DAS_TUNNEL_FOLDER']!;
    await send(getTunnelSocket(folder, 'bus'), 'hello').receive('INFO hello');
    await send(getTunnelSocket(folder, 'api'), '').receive('API');
    expect(statSync(join(folder, '..')).mode & 0o777).toBe(0o700);
    await relay.stop();
    expect(readdirSync(home)).toEqual([]);
  });
});
