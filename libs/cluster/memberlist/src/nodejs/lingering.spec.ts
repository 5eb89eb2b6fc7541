import { type Socket, connect } from 'node:net';
import type { LingerBounds } from './lingering.js';
import { UdpTcpTransport } from './udp-tcp-transport.js';

const opened: { transport?: UdpTcpTransport; readonly peers: Socket[] } = { peers: [] };

/** Creates a transport that closes each stream after its first byte, like a node that receives invalid data. */
async function startTransport(bounds: LingerBounds): Promise<UdpTcpTransport> {
  const transport = await UdpTcpTransport.bind({ bindAddr: '127.0.0.1', bindPort: 0 }, bounds);
  opened.transport = transport;
  const ignore = (): void => undefined;
  transport.listen({
    onPacket: ignore,
    onProblem: ignore,
    stream: (stream) => ({ onData: () => stream.close(), onClosed: ignore }),
  });
  return transport;
}

/** Creates a peer that sends one byte and never closes its side. */
function connectPeer(port: number): Socket {
  const peer = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
  opened.peers.push(peer);
  // The node destroys a socket that has unread bytes. This resets the connection, which causes an error at the peer.
  peer.on('error', () => undefined).resume();
  peer.write('x');
  return peer;
}

const event = (peer: Socket, name: 'end' | 'close'): Promise<void> =>
  new Promise((resolve) => peer.once(name, () => resolve()));

afterEach(async () => {
  for (const peer of opened.peers.splice(0)) peer.destroy();
  await opened.transport?.close();
});

describe('a stream that this node has closed', () => {
  it('is destroyed after its time limit, although its peer continues to send', async () => {
    const { address } = await startTransport({ lingerMs: 200, socketsMax: 10 });
    const peer = connectPeer(address.port);
    const closed = event(peer, 'close');
    await event(peer, 'end');
    const interval = setInterval(() => peer.write('x'), 20);
    await closed.finally(() => clearInterval(interval));
    expect(peer.destroyed).toBe(true);
  });

  it('is destroyed if there are too many, the oldest one first', async () => {
    const { address } = await startTransport({ lingerMs: 600_000, socketsMax: 2 });
    const destroyed: number[] = [];
    const peers: Socket[] = [];
    for (let i = 0; i < 5; i++) {
      const peer = connectPeer(address.port);
      peers.push(peer);
      await event(peer, 'end');
      // A socket must write data to detect that the other side has destroyed the connection.
      const oldest = peers[i - 2];
      if (oldest === undefined) continue;
      const closed = event(oldest, 'close').then(() => destroyed.push(i - 2));
      const interval = setInterval(() => oldest.write('x'), 20);
      await closed.finally(() => clearInterval(interval));
    }
    expect(destroyed).toEqual([0, 1, 2]);
    expect(peers.slice(3).map(({ destroyed }) => destroyed)).toEqual([false, false]);
  });
});
