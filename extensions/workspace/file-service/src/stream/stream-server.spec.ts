import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import { join } from 'node:path';
import type { FileReply } from '@das/contracts/file-protocol';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { FrameSocket } from './frame-socket.js';
import { encodeFrame } from './frames.js';
import { acceptSession, offerSession } from './session.js';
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
  const node = new StreamKey();
  const service = new StreamKey();
  const secure = ([near, far]: Socket[], seenNode = node.publicKey) =>
    Promise.allSettled([node.secure(near!, service.publicKey, 'node'), service.secure(far!, seenNode, 'service')]);

  it('hide the content from the rendezvous', async () => {
    const [near, left] = await connectPair();
    const [right, far] = await connectPair();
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

describe('a session', () => {
  async function openStream() {
    const node = new StreamKey();
    const service = new StreamKey();
    const [near, far] = await connectPair();
    return Promise.all([node.secure(near, service.publicKey, 'node'), service.secure(far, node.publicKey, 'service')]);
  }

  it('joins the ends of one stream behind the output of a profile, and leaves no file', async () => {
    const [near, far] = await openStream();
    const folder = createTestFolder();
    const [ssh, shell] = await connectPair();
    const accepting = acceptSession(near, (name) => join(folder, name));
    const offered = await offerSession(far, async (name) => {
      shell.write('Welcome');
      shell.pipe(connect(join(folder, name))).pipe(shell);
      return ssh;
    });
    offered!.write('a frame');

    expect(String(await once((await accepting)!.resume(), 'data'))).toBe('a frame');
    expect(readdirSync(folder)).toEqual([]);
  });

  it('gives no byte to a host that lacks the stream', async () => {
    const [, far] = await openStream();
    const [ssh, host] = await connectPair();
    host.write(Buffer.alloc(2 ** 21));

    expect(await offerSession(far, async () => ssh)).toBeUndefined();
    expect(ssh.bytesWritten).toBe(0);
  });

  it('is refused by the node if the other end only echoes', async () => {
    const [near] = await openStream();
    const path = join(createTestFolder(), 'socket');
    const accepting = acceptSession(near, () => path);
    const stranger = connect(path).once('data', (proof) => stranger.end(proof));

    expect(await accepting).toBeUndefined();
  });

  it('is not awaited after the end of the stream', async () => {
    const [near] = await openStream();
    const folder = createTestFolder();
    const accepting = acceptSession(near, (name) => join(folder, name));
    near.destroy();

    expect(await accepting).toBeUndefined();
    expect(readdirSync(folder)).toEqual([]);
  });

  it('continues the requests in their order, and ends with the lease of the first connection', async () => {
    const [near, left] = await connectPair();
    const [right, far] = await connectPair();
    const session = await connectPair();
    const clock = new FakeClock();
    const replies: unknown[] = [];
    const server = new StreamServer(far, clock, () => ({ answer: 'done' }));
    const node = new FrameSocket(near, clock, {
      onFrame: ({ message }) => replies.push(message['id']) === 2 && right.destroy(),
      onClose: () => undefined,
    });
    node.send({ id: 1, ask: 'stat', paths: ['/'] });
    node.moveTo(session[0]);
    node.send({ id: 2, ask: 'stat', paths: ['/'] });
    server.moveTo(session[1]);
    // The second request overtakes the first one, which still waits in the rendezvous.
    while (session[1].bytesRead === 0) await new Promise(setImmediate);
    left.pipe(right).pipe(left);

    expect({ closed: await server.closed, replies, destroyed: session[1].destroyed }).toEqual({
      closed: undefined,
      replies: [1, 2],
      destroyed: true,
    });
    expect(session[0].bytesRead).toBeGreaterThan(0);
  });
});

describe('a hostile node', () => {
  const request = (id: number): Buffer => Buffer.concat(encodeFrame({ id, ask: 'stat', paths: ['/'] }));
  const flood = Buffer.concat(Array.from({ length: 2_000 }, (_, id) => request(id)));

  it.each([[{ id: 1, ask: 'stat', paths: ['/a/../b'] }], [{ ask: 'stat', paths: [] }], [{ id: 1, ask: 'exec' }]])(
    'learns why %j ends its stream',
    async (message) => {
      const [near, far] = await connectPair();
      const clock = new FakeClock();
      const server = new StreamServer(far, clock, () => ({ answer: 'done' }));
      const heard = new Promise((onClose) =>
        new FrameSocket(near, clock, { onClose, onFrame: () => undefined }).send(message),
      );
      const reason = 'a request does not fit its schema';
      expect({ closed: await server.closed, heard: await heard }).toEqual({ closed: reason, heard: reason });
    },
  );

  it('has a limited number of open requests', async () => {
    const [near, far] = await connectPair();
    const waiting: ((reply: FileReply) => void)[] = [];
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
