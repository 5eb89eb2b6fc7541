import { once } from 'node:events';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import type { FileReply } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { FrameSocket } from './frame-socket.js';
import { encodeFrame } from './frames.js';
import { StreamKey } from './stream-key.js';
import { StreamServer } from './stream-server.js';

const sockets: Socket[] = [];
afterEach(() => sockets.splice(0).forEach((socket) => socket.destroy()));

async function connectPair(): Promise<[Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const near = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[far]] = (await Promise.all([once(server, 'connection'), once(near, 'connect')])) as [[Socket], unknown];
  server.close();
  sockets.push(
    near.on('error', () => undefined),
    far.on('error', () => undefined),
  );
  return [near, far];
}

describe('the keys of a stream', () => {
  const [node, service] = [new StreamKey(), new StreamKey()];
  const secure = ([near, far]: Socket[], seenNode = node.publicKey) =>
    Promise.allSettled([node.secure(near!, service.publicKey, 'node'), service.secure(far!, seenNode, 'service')]);

  it('hide the content from the switchboard', async () => {
    const [[near, left], [right, far]] = [await connectPair(), await connectPair()];
    const seen: Buffer[] = [];
    left
      .on('data', (chunk: Buffer) => seen.push(chunk))
      .pipe(right)
      .pipe(left);
    const [client, server] = (await secure([near, far])).map((end) => (end as PromiseFulfilledResult<Socket>).value);
    client!.write('a secret');
    expect(String(await once(server!, 'data'))).toBe('a secret');
    expect(Buffer.concat(seen).includes('a secret')).toBe(false);
  });

  it.each([new StreamKey().publicKey, 'AAAA'])('admit no end with another key', async (other) => {
    expect((await secure(await connectPair(), other)).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  });
});

describe('a hostile node', () => {
  const request = (id: number): Buffer => Buffer.concat(encodeFrame({ id, ask: 'stat', paths: ['/'] }));
  const flood = Buffer.concat(Array.from({ length: 2_000 }, (_, id) => request(id)));

  it.each([[{ id: 1, ask: 'stat', paths: ['/a/../b'] }], [{ ask: 'profile' }], [{ id: 1, ask: 'exec' }]])(
    'learns why %j ends its stream',
    async (message) => {
      const [[near, far], clock] = [await connectPair(), new FakeClock()];
      const server = new StreamServer(far, clock, () => ({ answer: 'done' }));
      const heard = new Promise((onClose) =>
        new FrameSocket(near, clock, { onClose, onFrame: () => undefined }).send(message),
      );
      const reason = 'a request does not fit its schema';
      expect([await server.closed, await heard]).toEqual([reason, reason]);
    },
  );

  it('has a limited number of open requests', async () => {
    const [[near, far], waiting] = [await connectPair(), [] as ((reply: FileReply) => void)[]];
    const server = new StreamServer(far, new FakeClock(), () => new Promise((resolve) => waiting.push(resolve)));
    near.write(flood);
    await once(far, 'pause');
    expect(waiting).toHaveLength(64);
    waiting[0]!({ answer: 'done' });
    await once(near, 'data');
    expect(waiting).toHaveLength(65);
    server.close();
  });

  it('gets no further reply while it reads none', async () => {
    const [near, far] = await connectPair();
    const answer = jest.fn((): FileReply => ({ answer: 'read', extents: [{ content: Buffer.alloc(2 ** 20) }] }));
    const server = new StreamServer(far, new FakeClock(), answer);
    near.write(flood);
    await once(far, 'pause');
    expect(far.writableLength).toBeLessThan(2.1 * 2 ** 20);
    expect(answer.mock.calls.length).toBeLessThan(64);
    server.close();
  });
});
