import { once } from 'node:events';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { FakeClock } from '@das/testing';
import { SshUplink } from './host/ssh-uplink.js';
import { type LinkPath, type Report, pingEveryMs } from './link.js';
import { LinkServer } from './supervisor/serve-link.js';

const ready: Report = { kind: 'ready', slots: 1 };
const cleanups: (() => void)[] = [];
afterEach(() => cleanups.splice(0).forEach((cleanup) => cleanup()));

async function openSockets(): Promise<[Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const near = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[far]] = await Promise.all([once(server, 'connection') as Promise<[Socket]>, once(near, 'connect')]);
  server.close();
  return [near, far];
}

/** Each tunnel is an echo. */
function createLink() {
  const clock = new FakeClock();
  const targets: string[] = [];
  const reports: Report[] = [];
  const finishing = new AbortController();
  const stopped = new AbortController();
  const uplink = new SshUplink(clock, {
    stop: ({ finishesItems }) => (finishesItems === true ? finishing : stopped).abort(),
  });
  const openTunnel = async (target: string) => (targets.push(target), new PassThrough());
  const attach = async (): Promise<LinkServer> => {
    const [near, far] = await openSockets();
    const server = new LinkServer(
      near,
      { openTunnel, enrol: async () => undefined, onReport: (one) => reports.push(one) },
      clock,
    );
    uplink.attach(far);
    cleanups.push(() => (server.close(), uplink.close()));
    return server;
  };
  const post = (path: string, body: unknown) =>
    new Promise((resolve) =>
      uplink
        .request(path as LinkPath)
        .end(JSON.stringify(body))
        .resume()
        .once('close', resolve),
    );
  return { clock, targets, reports, finishing, stopped, uplink, attach, post };
}

describe('a link', () => {
  it('carries a tunnel while another one is not read', async () => {
    const { uplink, attach, targets } = createLink();
    await attach();
    const bytes = Buffer.alloc(5 << 20, 7);
    uplink.request('/api').write(bytes);

    const echo = await buffer(uplink.request('/bus').end(bytes));

    expect(echo.equals(bytes)).toBe(true);
    expect(targets).toEqual(['api', 'bus']);
  });

  it('opens nothing else, and limits the size and the number of reports', async () => {
    const { attach, post, targets, reports } = createLink();
    await attach();
    for (const path of ['/127.0.0.1:22', '/bus/', '/constructor']) await post(path, ready);
    await post('/report', { ...ready, padding: 'x'.repeat(100_000) });
    expect({ targets, reports }).toEqual({ targets: [], reports: [] });

    for (let count = 0; count < 10; count += 1) await post('/report', ready);

    expect(reports).toHaveLength(3);
  });

  it('gives way to a newer connection', async () => {
    const { attach, post, reports, uplink } = createLink();
    const { route } = uplink.share(() => undefined);
    const old = await attach();
    await attach();

    await Promise.all([old.closed, post('/report', ready)]);

    expect(route).toBe(null);
    expect(uplink.share(() => undefined).route).toEqual(['over-ssh']);
    expect(reports).toEqual([ready]);
  });

  it('shows the host that the supervisor is there, and stops its node only on request', async () => {
    const { attach, post, clock, uplink, stopped } = createLink();
    const server = await attach();
    await post('/report', ready);
    clock.advance(pingEveryMs);
    await post('/report', ready);
    expect({ lastReceivedAt: uplink.lastReceivedAt, aborted: stopped.signal.aborted }).toEqual({
      lastReceivedAt: clock.monotonic(),
      aborted: false,
    });

    server.stopNode();

    await once(stopped.signal, 'abort');
  });

  it('can interrupt the items that an earlier order has let finish', async () => {
    const { attach, finishing, stopped } = createLink();
    const server = await attach();
    server.stopNode(true);
    await once(finishing.signal, 'abort');
    expect(stopped.signal.aborted).toBe(false);
    server.stopNode();
    await once(stopped.signal, 'abort');
  });

  it('keeps an order until the host asks for it', async () => {
    const { attach, stopped } = createLink();
    (await attach()).stopNode();

    await once(stopped.signal, 'abort');
  });

  it('does not stop the node when its connection ends', async () => {
    const { attach, post, stopped } = createLink();
    const old = await attach();
    await post('/report', ready);
    old.close();
    await attach();
    await post('/report', ready);

    expect(stopped.signal.aborted).toBe(false);
  });
});
