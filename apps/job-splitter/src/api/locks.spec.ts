import { EventEmitter } from 'node:events';
import { Fault, type LockView, type Problem, acquireLock, lockReleased, releaseLock, renewLock } from '@das/contracts';
import { hashToken } from '@das/platform';
import { MemoryResultStore } from '@das/store-core/testing';
import type { ServiceBus } from '@das/messaging';
import { FakeClock, natsServer, flushPromises } from '@das/testing';
import type { Response } from 'express';
import type { Caller } from '../shared/caller.js';
import { LocksService } from '../locks/locks.service.js';
import { LocksController } from '../locks/locks.controller.js';
import { createHttpCall } from '../operations/serves.js';
import { testApi } from '../testing/test-api.js';

describe('locks by REST and NATS', () => {
  const nats = natsServer();
  const clock = new FakeClock();
  const api = testApi(nats);
  let store: MemoryResultStore;
  let fault: Fault | undefined;
  const lateMs = 31_000;

  beforeAll(async () => {
    const checkFault = () => {
      if (fault !== undefined) throw fault;
    };
    await api.bus.handle(acquireLock, async (body) => (checkFault(), store.acquireLock(body)));
    await api.bus.handle(renewLock, async (body) => (checkFault(), store.renewLock(body)));
    await api.bus.handle(releaseLock, async (body) => {
      const reply = await store.releaseLock(body);
      api.bus.publish(lockReleased, { digest: hashToken(body.name) });
      return reply;
    });
  });
  beforeEach(() => {
    store = new MemoryResultStore(clock);
    fault = undefined;
  });

  const put = (name: string, body: object) => api.rest.put(`/v1/locks/${name}`).send(body);
  const remove = (name: string, token: string) => api.rest.delete(`/v1/locks/${name}`).query({ token });
  const ask = <T>(verb: string, body: object): Promise<T> => api.ask(`das.v1.locks.${verb}.me`, body);

  it('reject a field in the query, because it belongs in the body', async () => {
    expect((await put('stock?ttl=5', {})).body).toMatchObject({ status: 400, field: 'ttl' });
  });

  it('reject a body that is too large, without a hint about items', async () => {
    const { body } = await put('stock', { ttl: 'x'.repeat(2_000) });
    expect(body).toMatchObject({ code: 'PAYLOAD_TOO_LARGE' });
    expect(body).not.toHaveProperty('hint');
  });

  it('repeat only the beginning of a long unknown field', async () => {
    expect((await ask<Problem>('acquire', { name: 'a', ['k'.repeat(10_000)]: 1 })).field).toHaveLength(200);
  });

  it('are acquired, denied to other clients with a readable message, released, and acquired again with a higher fence', async () => {
    const first = await put('stock', { ttl: 30 });
    expect({ status: first.status, body: first.body }).toEqual({
      status: 200,
      body: { name: 'stock', token: expect.stringMatching(/^.{22}$/), fence: 1, expiresAt: '2023-11-14T22:13:50.000Z' },
    });
    const other = await put('stock', { ttl: 1, token: 'other' });
    expect({ status: other.status, code: other.body.code, retryAfter: other.headers['retry-after'] }).toEqual({
      status: 409,
      code: 'LOCK_HELD',
      retryAfter: '5',
    });
    expect(other.body.detail).toBe(
      'the lock stock is held by a client of "admin" until 2023-11-14T22:13:50.000Z (30 s more) unless it is released or renewed',
    );
    expect(JSON.stringify(other.body)).not.toContain(first.body.token);
    expect((await remove('stock', 'other')).body).toEqual({ name: 'stock', released: false });
    const { token } = first.body as LockView;
    for (const released of [true, false])
      expect((await remove('stock', token)).body).toEqual({ name: 'stock', released });
    expect((await put('stock', { token: 'other' })).body).toMatchObject({ token: 'other', fence: 2 });
  });

  it('belong to their user, and an operator can release them with one audit line', async () => {
    const ann = await api.createUser('ann', ['submit']);
    const bob = await api.createUser('bob', ['submit']);
    await ann.rest.put('/v1/locks/stock').send({ token: 'same' }).expect(200);
    const refused = await bob.rest.put('/v1/locks/stock').send({ token: 'same' }).expect(409);
    expect(refused.body.detail).toContain('held by a client of "ann"');
    await bob.rest.delete('/v1/locks/stock?token=same').expect(200, { name: 'stock', released: false });
    await bob.rest.delete('/v1/locks/stock?force').expect(403);
    const eve = await api.createUser('eve', ['operate']);
    for (const query of ['', '?force&token=same']) await eve.rest.delete(`/v1/locks/stock${query}`).expect(400);
    for (const released of [true, false])
      await eve.rest.delete('/v1/locks/stock?force').expect(200, { name: 'stock', released });
    expect(api.listAudit('lock.force')).toMatchObject([{ user: 'eve', object: 'stock', detail: { user: 'ann' } }]);
    expect((await bob.rest.put('/v1/locks/stock').send({})).body.fence).toBe(2);
  });

  it('are granted again with the same fence to the same token, and are free after their TTL', async () => {
    const asked = { ttl: 30, token: 'mine' };
    expect((await put('stock', asked)).body.fence).toBe(1);
    expect((await put('stock', asked)).body.fence).toBe(1);
    clock.advance(lateMs);
    expect((await put('stock', { token: 'other' })).body.fence).toBe(2);
    expect((await put('stock', asked)).status).toBe(409);
  });

  it('are acquired by a waiting client as soon as they are released', async () => {
    await put('stock', { token: 'first' });
    const waiting = put('stock', { token: 'second', wait: 30 }).then((response) => response);
    await store.acquireLock({ name: 'other', holder: { kind: 'client', token: 'x' }, ttlMs: 1_000 });
    await remove('stock', 'first');
    expect((await waiting).body).toMatchObject({ token: 'second', fence: 2 });
  });

  it('are available over NATS with plain JSON', async () => {
    const had = await ask<LockView>('acquire', { name: 'stock' });
    expect(had).toMatchObject({ name: 'stock', fence: 1 });
    expect(await ask<Problem>('acquire', { name: 'stock', token: 'other' })).toMatchObject({
      code: 'LOCK_HELD',
      status: 409,
      detail: expect.stringContaining('held by a client'),
    });
    const { token } = had;
    expect(await ask('renew', { name: 'stock', token, ttl: 60 })).toMatchObject({ token, fence: 1 });
    expect(await ask('release', { name: 'stock', token })).toEqual({ name: 'stock', released: true });
    expect(await ask('renew', { name: 'stock', token })).toMatchObject({ code: 'LOCK_LOST', status: 409 });
  });

  it.each([
    ['a b', {}, 'name'],
    ['.hidden', {}, 'name'],
    ['stock', { ttl: 0 }, 'ttl'],
    ['stock', { ttl: 3_601 }, 'ttl'],
    ['stock', { wait: 31 }, 'wait'],
    ['stock', { token: 'a b' }, 'token'],
    ['stock', { limit: 3 }, 'limit'],
  ])('reject %j %j with a readable message', async (name, body, field) => {
    const { status, body: problem } = await put(encodeURIComponent(name), body);
    expect({ status, code: problem.code }).toEqual({ status: 400, code: 'REQUEST_INVALID' });
    expect(problem.detail).toContain(field);
  });

  it('report that the store is unavailable', async () => {
    fault = new Fault('STORE_UNAVAILABLE', 'the database is unavailable');
    const { status, body, headers } = await put('stock', {});
    expect({ status, code: body.code, retryAfter: headers['retry-after'] }).toEqual({
      status: 503,
      code: 'STORE_UNAVAILABLE',
      retryAfter: '2',
    });
  });
});

describe('a lock with a lost reply', () => {
  const ask = async (token?: string) => {
    const asked: object[] = [];
    const call = async ({ name }: { name: string }, { holder }: { holder: object }) => {
      asked.push({ name, ...holder });
      if (name === acquireLock.name) throw new Fault('STORE_UNAVAILABLE', 'the reply was lost');
      return { body: { outcome: 'released' }, raw: new Uint8Array() };
    };
    const bus = { request: call } as unknown as ServiceBus;
    const refused = new LocksService(new FakeClock(), bus, () => 'made').acquire(
      'stock',
      {
        ttl: 3_600,
        wait: 0,
        ...(token && { token }),
      },
      'ann',
    );
    await expect(refused).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
    await flushPromises();
    return asked;
  };

  it('is released if the API created the token, because no client knows it', async () => {
    expect(await ask()).toEqual([
      { name: 'store.acquire-lock', kind: 'client', token: 'made', user: 'ann' },
      { name: 'store.release-lock', kind: 'client', token: 'made', user: 'ann' },
    ]);
  });

  it('is not released if the client sent the token, because the client can retry', async () => {
    expect(await ask('mine')).toEqual([{ name: 'store.acquire-lock', kind: 'client', token: 'mine', user: 'ann' }]);
  });
});

describe('a client that waits for a lock', () => {
  const held = { outcome: 'held', by: { kind: 'client' }, expiresAt: 0, leftMs: 900_000 };
  function createLocks() {
    const clock = new FakeClock();
    const asked: string[] = [];
    const call = async ({ name }: { name: string }) => ({ body: (asked.push(name), held), raw: new Uint8Array() });
    const locks = new LocksService(
      clock,
      { request: call, subscribe: async () => undefined } as unknown as ServiceBus,
      () => 'token',
    );
    return { clock, asked, locks, controller: new LocksController(locks) };
  }

  it('does not acquire it after it disconnects', async () => {
    const { controller, clock } = createLocks();
    const response = new EventEmitter();
    const waiting = controller
      .acquire({ name: 'stock', ttl: 30, wait: 30 }, createHttpCall(response as Response, {} as Caller))
      .catch((e: Fault) => e);
    await flushPromises();
    expect(clock.pending).toBe(1);
    response.emit('close');
    expect(await waiting).toMatchObject({ code: 'SERVICE_UNAVAILABLE' });
    expect(clock.pending).toBe(0);
  });

  it('is rejected at once if too many clients wait, and released when the node stops', async () => {
    const { locks, clock } = createLocks();
    const ask = () => locks.acquire('stock', { ttl: 30, wait: 30 }, 'ann').catch((error: Fault) => error);
    const waiting = Array.from({ length: 256 }, ask);
    await flushPromises();
    expect(clock.pending).toBe(256);
    expect(await ask()).toMatchObject({ code: 'LOCK_HELD' });
    locks.onModuleDestroy();
    for (const ended of await Promise.all(waiting)) expect(ended).toMatchObject({ code: 'SERVICE_UNAVAILABLE' });
    expect(clock.pending).toBe(0);
  });
});
