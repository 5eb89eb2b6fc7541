import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, type Server, type Socket, connect, createServer } from 'node:net';
import { Fault, type Operation, type PageAddress, limits } from '@das/contracts';
import { MemoryResultStore } from '@das/store-core/testing';
import { FakeClock } from '@das/testing';
import { type AskStore, ObjectClient } from './object-client.js';
import { DirectPages } from '../direct/direct-pages.js';
import { type PageServer, servePages } from '../direct/page-server.js';

const content = Buffer.concat([Buffer.alloc(2 * limits.pageBytesMax, 'plain text'), randomBytes(1_500_000)]);
const sha256 = createHash('sha256').update(content).digest('hex');

describe('an ObjectClient with a page server', () => {
  let store: MemoryResultStore;
  let server: PageServer;
  let proxy: Server | undefined;
  let address: PageAddress;
  let clock: FakeClock;
  let objects: ObjectClient;
  let busPages: number;
  let warnings: string[];
  beforeEach(async () => {
    let ids = 0;
    clock = new FakeClock();
    busPages = 0;
    warnings = [];
    store = new MemoryResultStore(clock);
    server = await servePages(store, '127.0.0.1', 0, randomBytes(32), clock);
    address = server.grant('node-2');
    const ask = async ({ name }: Operation<never, unknown>, body: never, raw = new Uint8Array()) => {
      if (name === 'objects.find') return { body: await store.findObjects(body), raw };
      if (name === 'objects.seal') return { body: await store.sealObject(body), raw };
      busPages += 1;
      return name === 'objects.read' ? store.readObjectPage(body) : { body: await store.putObjectPage(body, raw), raw };
    };
    const direct = new DirectPages({ locate: async () => address, clock, onFallback: (text) => warnings.push(text) });
    objects = new ObjectClient(ask as unknown as AskStore, () => `${(ids += 1)}`, direct);
  });
  afterEach(() => {
    server.close();
    proxy?.close();
  });

  const readDigest = async (): Promise<string> => {
    const hash = createHash('sha256');
    for await (const page of objects.read(sha256)) hash.update(page);
    return hash.digest('hex');
  };
  const storeAndRead = async (): Promise<void> => {
    await objects.store([content], { sha256 });
    expect(await readDigest()).toBe(sha256);
  };
  /** Passes the connections through a proxy, which breaks each of them after `bytesMax`. Returns the bytes that it sees. */
  const intercept = async (bytesMax = Infinity): Promise<Buffer[]> => {
    const seen: Buffer[] = [];
    proxy = createServer((near) => {
      const far = connect(server.grant('node-2').port, '127.0.0.1');
      let bytes = 0;
      const cut = (): void => [near, far].forEach((socket) => socket.destroy());
      for (const socket of [near, far])
        socket
          .on('error', cut)
          .on('close', cut)
          .on('data', (chunk: Buffer) => void (seen.push(chunk), (bytes += chunk.length) > bytesMax && cut()));
      near.pipe(far).pipe(near);
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    address = { ...address, port: (proxy.address() as AddressInfo).port };
    return seen;
  };

  it('moves all pages past the bus, encrypted, to the first address that works', async () => {
    const seen = await intercept();
    address = { ...address, hosts: ['::1', '127.0.0.1'] };
    await storeAndRead();
    await objects.store([]);
    expect({ busPages, warnings }).toEqual({ busPages: 0, warnings: [] });
    expect(Buffer.concat(seen).length).toBeGreaterThan(2 * content.length);
    expect(Buffer.concat(seen).includes('plain text')).toBe(false);
  });

  it('uses the bus if the key is wrong, warns once, and tries again after five minutes', async () => {
    address = { ...address, secret: '0'.repeat(64) };
    await storeAndRead();
    address = server.grant('node-2');
    clock.advance(299_000);
    await storeAndRead();
    expect({ busPages, warnings }).toEqual({
      busPages: 16,
      warnings: [expect.stringContaining(`127.0.0.1:${address.port}`)],
    });
    clock.advance(1_000);
    await storeAndRead();
    expect(busPages).toBe(16);
  });

  it('refuses the key of another node, and an expired key', async () => {
    const own = address;
    address = { ...own, secret: server.grant('node-3').secret };
    await storeAndRead();
    address = own;
    clock.advance(1_200_000);
    await storeAndRead();
    expect({ busPages, warnings: warnings.length }).toEqual({ busPages: 16, warnings: 2 });
  });

  it('renews its key before it expires', async () => {
    await storeAndRead();
    clock.advance(1_200_000);
    address = server.grant('node-2');
    await storeAndRead();
    expect({ busPages, warnings }).toEqual({ busPages: 0, warnings: [] });
  });

  it('is served while strangers hold more connections than the server keeps', async () => {
    const strangers = Array.from({ length: 300 }, () =>
      connect(address.port, '127.0.0.1').on('error', () => undefined),
    );
    await once(strangers[0] as Socket, 'close');
    await storeAndRead();
    for (const socket of strangers) socket.destroy();
    expect({ busPages, warnings }).toEqual({ busPages: 0, warnings: [] });
  });

  it('sends a page again on the bus if its upload breaks', async () => {
    await intercept(300_000);
    await storeAndRead();
    expect({ busPages, warnings: warnings.length }).toEqual({ busPages: 8, warnings: 1 });
  });

  it('reads a page again on the bus if its download breaks', async () => {
    for (let page = 0; page < 4; page += 1) {
      const raw = content.subarray(page * limits.pageBytesMax, (page + 1) * limits.pageBytesMax);
      await store.putObjectPage({ key: 'k', page, confirmed: 0 }, raw);
    }
    await store.sealObject({ key: 'k', sha256, bytes: content.length });
    await intercept(300_000);
    expect(await readDigest()).toEqual(sha256);
    expect(busPages).toBe(4);
    expect(warnings.length).toBe(1);
  });

  it('finds a restarted server after five seconds', async () => {
    await storeAndRead();
    server.close();
    await storeAndRead();
    server = await servePages(store, '127.0.0.1', 0, randomBytes(32), clock);
    address = server.grant('node-2');
    busPages = 0;
    clock.advance(5_000);
    await storeAndRead();
    expect(busPages).toBe(0);
  });

  it('reports a fault of the storage as the bus does', async () => {
    Object.assign(store, { putObjectPage: () => Promise.reject(new Fault('OBJECTS_FULL', 'the disk is full')) });
    await expect(objects.store([content])).rejects.toMatchObject({ code: 'OBJECTS_FULL' });
    expect(warnings).toEqual([]);
  });
});
