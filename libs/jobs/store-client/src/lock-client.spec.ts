import { Fault, type LockHolder, acquireLock, releaseLock } from '@das/contracts';
import type { ServiceBus } from '@das/messaging';
import { hashToken } from '@das/platform/basics';
import { FakeClock, flushPromises } from '@das/testing';
import { LockClient, type LockReply, describeHolder } from './lock-client.js';

const holder: LockHolder = { kind: 'client', token: 'anna' };
const request = { name: 'stock', holder, ttlMs: 30_000 };
const held = {
  outcome: 'held' as const,
  by: { kind: 'client' as const, user: 'ann' },
  expiresAt: 5_000,
  leftMs: 5_000,
};
const acquired = { outcome: 'acquired' as const, fence: 7, expiresAt: 5_000, leftMs: 30_000 };
const unavailable = new Fault('STORE_UNAVAILABLE', 'the database is unavailable');

/** Creates a client with a fake store that replies with the result of `nextReply`. */
function setUp(nextReply: () => LockReply | Fault | Promise<LockReply>) {
  const clock = new FakeClock();
  const requests: string[] = [];
  const subscribers = new Map<string, (body: object) => void>();
  const release = (name: string) => subscribers.get(hashToken(name))?.({ digest: hashToken(name) });
  const bus = {
    subscribe: async (_: unknown, listener: (body: object) => void, { key }: { key: string }) => {
      subscribers.set(key, listener);
      return () => subscribers.delete(key);
    },
    request: async (operation: { name: string }) => {
      requests.push(`${operation.name}@${clock.monotonic()}`);
      if (operation.name === releaseLock.name) return { body: { outcome: 'released' }, raw: new Uint8Array() };
      const result = await nextReply();
      if (result instanceof Fault) throw result;
      return { body: result, raw: new Uint8Array() };
    },
  } as unknown as ServiceBus;
  const client = new LockClient(bus, clock);
  const stop = new AbortController();
  const acquire = (waitMs: number) => client.acquire(request, waitMs, stop.signal).catch((fault: unknown) => fault);
  const acquires = () => requests.filter((name) => name.startsWith(acquireLock.name)).length;
  return { clock, client, stop, acquire, requests, acquires, release, subscribers };
}

describe('LockClient.acquire', () => {
  it('sends one request if the caller does not wait', async () => {
    const { acquire, clock, acquires } = setUp(() => held);
    expect(await acquire(0)).toEqual(held);
    expect(acquires()).toBe(1);
    expect(clock.pending).toBe(0);
  });

  it('returns the holder when the wait time expires, after a limited number of requests', async () => {
    const { acquire, clock, acquires } = setUp(() => ({ ...held, leftMs: 3_000_000 }));
    let reply: unknown;
    void acquire(60_000).then((result) => (reply = result));
    await clock.advanceAsync(59_999);
    expect(reply).toBeUndefined();
    await clock.advanceAsync(1);
    expect(reply).toMatchObject({ outcome: 'held' });
    expect(acquires()).toBeLessThan(70);
    expect(clock.pending).toBe(0);
  });

  it('sends the next request as soon as the lock is released, also if that happens before the wait starts', async () => {
    let nextReply: LockReply = held;
    const { acquire, release, clock, acquires } = setUp(async () => {
      const result = nextReply;
      if (acquires() === 1) {
        nextReply = acquired;
        release('stock');
      }
      return result;
    });
    expect(await acquire(60_000)).toEqual(acquired);
    expect(acquires()).toBe(2);
    expect(clock.monotonic()).toBe(0);
    expect(clock.pending).toBe(0);
  });

  it('notifies one waiting caller per release, in turn', async () => {
    const { acquire, release, stop, acquires, subscribers } = setUp(() => held);
    const waiting = Array.from({ length: 20 }, () => acquire(60_000));
    await flushPromises();
    expect(acquires()).toBe(20);
    for (let releases = 1; releases <= 3; releases++) {
      release('stock');
      await flushPromises();
      expect(acquires()).toBe(20 + releases);
    }
    stop.abort();
    await Promise.all(waiting);
    await flushPromises();
    expect(subscribers.size).toBe(0);
  });

  it('ignores the release of another lock', async () => {
    const { acquire, release, stop, acquires } = setUp(() => held);
    const waiting = acquire(60_000);
    await flushPromises();
    release('other');
    await flushPromises();
    expect(acquires()).toBe(1);
    stop.abort();
    expect(await waiting).toEqual({ outcome: 'stopped' });
  });

  it('sends the next request as soon as the TTL of the holder expires', async () => {
    const { acquire, clock, requests } = setUp(() => (requests.length > 8 ? acquired : { ...held, leftMs: 20 }));
    const waiting = acquire(60_000);
    await clock.advanceAsync(200);
    expect(await waiting).toEqual(acquired);
  });

  it('survives an outage of the store, and throws its fault if the outage lasts until the wait time expires', async () => {
    let nextReply: LockReply | Fault = unavailable;
    const recovering = setUp(() => nextReply);
    const waiting = recovering.acquire(60_000);
    await recovering.clock.advanceAsync(10_000);
    nextReply = acquired;
    await recovering.clock.advanceAsync(1_000);
    expect(await waiting).toEqual(acquired);
    const failing = setUp(() => unavailable);
    const ended = failing.acquire(5_000);
    await failing.clock.advanceAsync(5_000);
    expect(await ended).toBe(unavailable);
  });

  it('throws permanent errors at once', async () => {
    const refused = new Fault('REQUEST_INVALID', 'no');
    expect(await setUp(() => refused).acquire(60_000)).toBe(refused);
  });

  it.each([
    ['was acquired', () => acquired],
    ['may be acquired, because the store did not reply', () => unavailable],
  ])('releases a lock that %s after the caller was cancelled', async (_, nextReply) => {
    let reply: (reply: LockReply | Fault) => void = () => undefined;
    const { acquire, stop, requests, clock } = setUp(
      () =>
        new Promise(
          (resolve, reject) => (reply = (result) => (result instanceof Fault ? reject(result) : resolve(result))),
        ),
    );
    const waiting = acquire(60_000);
    await flushPromises();
    stop.abort();
    reply(nextReply());
    expect(await waiting).toEqual({ outcome: 'stopped' });
    expect(requests.at(-1)).toBe('store.release-lock@0');
    expect(clock.pending).toBe(0);
  });
});

describe('LockClient.releaseUncertain', () => {
  it('is called if the caller is cancelled between two requests', async () => {
    const { acquire, stop, requests, clock } = setUp(() => unavailable);
    const waiting = acquire(60_000);
    await flushPromises();
    stop.abort();
    expect(await waiting).toEqual({ outcome: 'stopped' });
    expect({ requests, pending: clock.pending }).toEqual({
      requests: ['store.acquire-lock@0', 'store.release-lock@0'],
      pending: 0,
    });
  });

  it('retries for a limited time, releases a limited number of locks at the same time, and never throws', async () => {
    const clock = new FakeClock();
    let requests = 0;
    const rejectRequest = () => ((requests += 1), Promise.reject(unavailable));
    const client = new LockClient({ request: rejectRequest } as never, clock);
    const all = Promise.all(Array.from({ length: 300 }, () => client.releaseUncertain(request)));
    await flushPromises();
    expect({ requests, pending: clock.pending }).toEqual({ requests: 256, pending: 256 });
    await clock.advanceAsync(10_000);
    await all;
    expect({ requests, pending: clock.pending }).toEqual({ requests: 256 * 15, pending: 0 });
    void client.releaseUncertain(request);
    expect(requests).toBe(256 * 15 + 1);
    await clock.advanceAsync(10_000);
  });
});

describe('describeHolder', () => {
  it('includes the holder and the time when the lock expires', () => {
    const at = { ...held, expiresAt: 1_700_000_000_000, leftMs: 1_234 };
    expect(describeHolder('stock', at)).toBe(
      'the lock stock is held by a client of "ann" until 2023-11-14T22:13:20.000Z (1.3 s more) unless it is released or renewed',
    );
  });
});
