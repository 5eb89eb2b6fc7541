// @tier ci
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import * as contracts from '@das/contracts';
import { Fault, type Operation, limits } from '@das/contracts';
import { MemoryResultStore } from '@das/store-core/testing';
import { FakeClock, natsServer } from '@das/testing';
import { restToken, testApi } from '../testing/test-api.js';

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

describe('the API of objects', () => {
  const nats = natsServer();
  const api = testApi(nats);
  let store: MemoryResultStore;

  beforeAll(async () => {
    store = new MemoryResultStore(new FakeClock());
    for (const name of [
      'findObjects',
      'putObjectPage',
      'sealObject',
      'readObjectPage',
      'reportCorruptObject',
    ] as const) {
      const operation = contracts[name] as Operation<never, unknown>;
      await api.bus.handle(operation, (body, { raw }) => store[name](body, raw));
    }
  });

  const call = (method: string, path: string, body?: Uint8Array | string, headers: Record<string, string> = {}) =>
    fetch(`${api.url}/v1/objects${path}`, {
      method,
      headers: { authorization: `Bearer ${restToken}`, ...headers },
      body,
    });

  it('stores bytes, and returns them completely or in part', async () => {
    const bytes = Buffer.alloc(limits.pageBytesMax * 2 + 7, 'abcdef');
    const name = sha256(bytes);
    const stored = await call('POST', '', bytes);
    expect(stored.status).toBe(201);
    expect(await stored.json()).toEqual({ sha256: name, bytes: bytes.length });
    const whole = await call('GET', `/${name}`);
    expect(whole.headers.get('etag')).toBe(`"${name}"`);
    expect(whole.headers.get('content-length')).toBe(`${bytes.length}`);
    expect(sha256(Buffer.from(await whole.arrayBuffer()))).toBe(name);
    const part = await call('GET', `/${name}`, undefined, { range: `bytes=${limits.pageBytesMax - 2}-` });
    expect(part.status).toBe(206);
    expect(part.headers.get('content-range')).toBe(
      `bytes ${limits.pageBytesMax - 2}-${bytes.length - 1}/${bytes.length}`,
    );
    expect(Buffer.from(await part.arrayBuffer()).equals(bytes.subarray(limits.pageBytesMax - 2))).toBe(true);
    expect((await call('GET', `/${name}`, undefined, { range: `bytes=${bytes.length}-` })).status).toBe(416);
    expect((await call('HEAD', `/${name}`)).headers.get('content-length')).toBe(`${bytes.length}`);
  });

  it('stores an empty object', async () => {
    const name = sha256(Buffer.of());
    expect(await (await call('PUT', `/${name}`)).json()).toEqual({ sha256: name, bytes: 0 });
    expect(await (await call('GET', `/${name}`)).text()).toBe('');
  });

  it('refuses bytes with another digest, and lists the missing objects', async () => {
    const one = sha256(Buffer.from('one'));
    const two = sha256(Buffer.from('two'));
    const refused = await call('PUT', `/${one}`, 'two');
    expect(refused.status).toBe(422);
    expect((await refused.json()) as object).toEqual(
      expect.objectContaining({ code: 'OBJECT_MISMATCH', hint: expect.stringContaining('send it again') }),
    );
    for (const status of [201, 200]) expect((await call('PUT', `/${two}`, 'two')).status).toBe(status);
    const missing = await call('POST', '/missing', JSON.stringify({ sha256: [one, two, one] }));
    expect(await missing.json()).toEqual({ sha256: [one] });
    expect((await call('GET', '/x')).status).toBe(400);
    expect((await call('GET', `/${one}`)).status).toBe(404);
  });

  it('reads the rest of an upload that it has refused, because some clients send everything before they read the response', async () => {
    jest.spyOn(store, 'putObjectPage').mockRejectedValue(new Fault('OBJECTS_FULL', 'the disk is full'));
    const headers = { authorization: `Bearer ${restToken}` };
    const upload = request(`${api.url}/v1/objects`, { method: 'POST', headers });
    const responded = once(upload, 'response') as Promise<[IncomingMessage]>;
    upload.end(Buffer.alloc(limits.pageBytesMax * 32));
    await once(upload, 'finish');
    const [response] = await responded;
    expect(response.statusCode).toBe(507);
    expect(await json(response)).toMatchObject({ code: 'OBJECTS_FULL' });
    jest.restoreAllMocks();
  });

  it('starts an interrupted upload again if its first pages are wrong', async () => {
    const bytes = Buffer.alloc(limits.pageBytesMax * 9, 'good');
    const name = sha256(bytes);
    for (const page of [0, 8])
      await store.putObjectPage({ key: 'o-wrong', page, confirmed: page, sha256: name }, Buffer.alloc(10, 'bad'));
    const start = 8 * limits.pageBytesMax;
    const range = { 'content-range': `bytes ${start}-${bytes.length - 1}/${bytes.length}` };
    expect((await call('PUT', `/${name}`, bytes.subarray(start), range)).status).toBeGreaterThan(400);
    expect((await call('HEAD', `/${name}`)).headers.get('das-stored')).toBe('0');
    expect((await call('PUT', `/${name}`, bytes)).status).toBe(201);
  });

  it('lets only its own user continue an upload', async () => {
    const signIn = async (user: string) => {
      const { body } = await api.rest.post('/v1/tokens').send({ user, scopes: ['submit'] });
      return { authorization: `Bearer ${(body as { token: string }).token}` };
    };
    const ann = await signIn('ann');
    const eve = await signIn('eve');
    const bytes = Buffer.alloc(limits.pageBytesMax * 10, 'ann');
    const path = `/${sha256(bytes)}`;
    jest.spyOn(store, 'sealObject').mockResolvedValueOnce({ outcome: 'incomplete' });
    await call('PUT', path, bytes, ann);
    const hasPages = async (user: typeof ann) =>
      (await call('HEAD', path, undefined, user)).headers.get('das-stored') !== '0';
    expect(await hasPages(ann)).toBe(true);
    expect(await hasPages(eve)).toBe(false);
  });

  it('continues an upload after its last stored page', async () => {
    const bytes = Buffer.alloc(limits.pageBytesMax * 10, 'xyz');
    const name = sha256(bytes);
    for (let page = 0; page < 9; page += 1) {
      const raw = bytes.subarray(page * limits.pageBytesMax, (page + 1) * limits.pageBytesMax);
      await store.putObjectPage({ key: 'o-broken', page, confirmed: page, sha256: name }, raw);
    }
    const head = await call('HEAD', `/${name}`);
    const start = Number(head.headers.get('das-stored'));
    expect({ status: head.status, start }).toEqual({ status: 404, start: 8 * limits.pageBytesMax });
    const range = (from: number) => ({ 'content-range': `bytes ${from}-${bytes.length - 1}/${bytes.length}` });
    const wrong = await call('PUT', `/${name}`, bytes.subarray(1), range(1));
    expect(wrong.status).toBe(400);
    expect(await wrong.json()).toMatchObject({ field: 'Content-Range' });
    const piece = { 'content-range': `bytes ${start}-${start + 9}/${bytes.length}` };
    const incomplete = await call('PUT', `/${name}`, bytes.subarray(start, start + 10), piece);
    expect(incomplete.status).toBe(400);
    expect(await incomplete.json()).toMatchObject({ field: 'Content-Range' });
    expect((await call('PUT', `/${name}`, bytes.subarray(start), range(start))).status).toBe(201);
    expect(sha256(Buffer.from(await (await call('GET', `/${name}`)).arrayBuffer()))).toBe(name);
  });
});
