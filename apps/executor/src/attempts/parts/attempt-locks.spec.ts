import { LockClient } from '@das/store-client';
import { Fault } from '@das/contracts';
import { FakeClock, flushPromises } from '@das/testing';
import { createAssignment, node } from '../../testing/fixtures.js';
import { AttemptLocks } from './attempt-locks.js';

const assignment = createAssignment({ attempt: 3 });
const acquire = { op: 'acquire' as const, name: 'stock', ttlMs: 30_000, waitMs: 60_000 };
const heldReply = {
  outcome: 'held',
  by: { kind: 'client', user: 'ann' },
  expiresAt: 1_700_000_000_000,
  leftMs: 900_000,
};

function startLocks(reply: (operation: string) => object) {
  const clock = new FakeClock();
  const requests: unknown[] = [];
  const call = async ({ name }: { name: string }, body: unknown) => {
    requests.push([name, body]);
    const said = reply(name);
    if (said instanceof Fault) throw said;
    return { body: said, raw: new Uint8Array() };
  };
  const stop = new AbortController();
  const client = new LockClient({ request: call, subscribe: async () => undefined } as never, clock);
  return {
    clock,
    asked: requests,
    over: stop,
    locks: new AttemptLocks(client, node, assignment, stop.signal),
  };
}

describe('the locks of an attempt', () => {
  it('have the attempt as their holder', async () => {
    const { locks, asked: requests } = startLocks(() => ({ outcome: 'acquired', fence: 5 }));
    expect(await locks.ask(acquire)).toEqual({ fence: 5 });
    const { job, generation, part, attempt } = assignment;
    const holder = { kind: 'attempt', job, generation, part, attempt, node: 'node-1' };
    expect(requests).toEqual([['store.acquire-lock', { name: 'stock', holder, ttlMs: 30_000 }]]);
  });

  it('are refused with the name of the holder if another client holds them until the timeout', async () => {
    const { locks, clock } = startLocks(() => heldReply);
    const answer = locks.ask(acquire);
    await clock.advanceAsync(60_000);
    expect(await answer).toEqual({
      refusal: 'timeout',
      reason:
        'the lock was not acquired within 60 s: the lock stock is held by a client of "ann" until 2023-11-14T22:13:20.000Z (900 s more) unless it is released or renewed',
    });
    expect(clock.pending).toBe(0);
  });

  it('stop waiting if the worker sends another request, or exits', async () => {
    const {
      locks,
      clock,
      over: stop,
    } = startLocks((name) => (name === 'store.acquire-lock' ? heldReply : { outcome: 'notHeld' }));
    const first = locks.ask(acquire);
    await flushPromises();
    expect(await locks.ask({ op: 'release', name: 'stock' })).toEqual({ released: true });
    expect(await first).toMatchObject({ refusal: 'over' });
    const second = locks.ask(acquire);
    await flushPromises();
    stop.abort();
    expect(await second).toMatchObject({ refusal: 'over' });
    expect(clock.pending).toBe(0);
  });

  it('are requested in sequence, so that a released lock is free for the next request', async () => {
    const { locks, asked: requests } = startLocks((name) =>
      name === 'store.acquire-lock' ? { outcome: 'acquired', fence: 6 } : {},
    );
    await Promise.all([locks.ask({ op: 'release', name: 'stock', fence: 5 }), locks.ask(acquire)]);
    expect(requests.map((call) => (call as string[])[0])).toEqual(['store.release-lock', 'store.acquire-lock']);
  });

  it.each([
    [{ outcome: 'staleAttempt' }, { refusal: 'over' }],
    [
      new Fault('REQUEST_INVALID', 'no such name'),
      { refusal: 'timeout', reason: expect.stringContaining('no such name') },
    ],
  ])('are refused for %j', async (said, answer) => {
    expect(await startLocks(() => said).locks.ask(acquire)).toMatchObject(answer);
  });

  it('are released before the next request if the outcome of an acquire is unknown', async () => {
    let away = true;
    const {
      locks,
      asked: requests,
      clock,
    } = startLocks((name) => {
      if (away) return new Fault('STORE_UNAVAILABLE', 'the reply was lost');
      return name === 'store.acquire-lock' ? { outcome: 'acquired', fence: 6 } : { outcome: 'released' };
    });
    expect(await locks.ask({ ...acquire, waitMs: 0 })).toMatchObject({ refusal: 'timeout' });
    const again = locks.ask(acquire);
    await flushPromises();
    away = false;
    await clock.advanceAsync(1_000);
    expect(await again).toEqual({ fence: 6 });
    expect(requests.map((call) => (call as string[])[0])).toEqual([
      'store.acquire-lock',
      'store.release-lock',
      'store.release-lock',
      'store.acquire-lock',
    ]);
    const holder = { kind: 'attempt', attempt: assignment.attempt };
    expect(requests[2]).toMatchObject(['store.release-lock', { name: 'stock', holder }]);
    expect(clock.pending).toBe(0);
  });

  it('are renewed, or reported as lost', async () => {
    const renew = { op: 'renew' as const, name: 'stock', fence: 5, ttlMs: 1_000 };
    expect(await startLocks(() => ({ outcome: 'renewed', fence: 5 })).locks.ask(renew)).toEqual({ fence: 5 });
    expect(await startLocks(() => ({ outcome: 'lost' })).locks.ask(renew)).toMatchObject({ refusal: 'lost' });
  });
});
