import type { LockHolder } from '@das/contracts';
import { type PartId, parseJobId, parseNodeId } from '@das/kernel';
import * as fc from 'fast-check';
import { type StoredLock, decideAcquire, decideRelease, decideRenew, getHolder, isSameHolder } from './locks.js';

const anna: LockHolder = { kind: 'client', token: 'anna' };
const attempt = (number: number, node = 'node-1'): LockHolder => ({
  kind: 'attempt',
  job: parseJobId('j'),
  generation: 1,
  part: 'map:0-1' as PartId,
  attempt: number,
  node: parseNodeId(node),
});
const name = 'stock';

describe('a holder', () => {
  it('is identified either by its attempt, regardless of the node, or by its token', () => {
    expect(isSameHolder(attempt(1), attempt(1, 'node-2'))).toBe(true);
    expect(isSameHolder(attempt(1), attempt(2))).toBe(false);
    expect(isSameHolder(anna, { kind: 'client', token: 'anna' })).toBe(true);
    expect(isSameHolder(anna, { kind: 'client', token: 'bert' })).toBe(false);
    expect(isSameHolder(anna, attempt(1))).toBe(false);
    expect(isSameHolder(attempt(1), anna)).toBe(false);
  });

  it('holds the lock until its TTL expires', () => {
    const stored: StoredLock = { fence: 1, holder: anna, until: 10 };
    expect(getHolder(stored, 9)).toEqual(anna);
    expect(getHolder(stored, 10)).toBeUndefined();
    expect(getHolder(undefined, 0)).toBeUndefined();
  });
});

/** One request: its kind and holder, and the time since the previous request. */
const step = fc.record({
  kind: fc.constantFrom('acquire', 'renew', 'release', 'end', 'forget'),
  who: fc.integer({ min: 0, max: 3 }),
  afterMs: fc.integer({ min: 0, max: 400 }),
  ttlMs: fc.integer({ min: 100, max: 500 }),
  fence: fc.option(fc.integer({ min: 1, max: 12 }), { nil: undefined }),
});
const holders = [anna, { kind: 'client', token: 'bert' } as const, attempt(1), attempt(2)];

describe('a lock', () => {
  it('never has two holders at the same time, and never uses a fence twice, for requests in any order', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        let stored: StoredLock | undefined = undefined;
        let floor: number = 0;
        let now: number = 0;
        const ended = new Set<number>();
        const given = new Map<number, number>();
        let highest = 0;
        let owner = -1;
        let until = 0;
        for (const { kind, who, afterMs, ttlMs, fence } of steps) {
          now += afterMs;
          const holder = holders[who]!;
          const live = !ended.has(who);
          const inForce = owner >= 0 && until > now && !ended.has(owner);
          if (kind === 'end' && who >= 2) ended.add(who);
          if (kind === 'forget' && stored !== undefined && stored.until <= now) {
            floor = Math.max(floor, stored.fence);
            stored = undefined;
          }
          if (kind === 'acquire') {
            const request = { name, holder, ttlMs };
            const holderLive = !ended.has(holders.findIndex((h) => stored?.holder && isSameHolder(h, stored.holder)));
            const { write, reply } = decideAcquire({ stored, floor, request, askerLive: live, holderLive, now });
            if (reply.outcome === 'acquired') {
              expect(!inForce || owner === who).toBe(true);
              if (inForce) expect(reply.fence).toBe(highest);
              else expect(reply.fence).toBeGreaterThan(highest);
              expect(given.get(reply.fence) ?? who).toBe(who);
              given.set(reply.fence, who);
              highest = reply.fence;
              owner = who;
              until = now + ttlMs;
            } else expect(reply.outcome === 'staleAttempt' ? !live : inForce && owner !== who).toBe(true);
            stored = write ?? stored;
          }
          const mine = inForce && owner === who && (fence === undefined || fence === highest);
          if (kind === 'renew') {
            const { write, reply } = decideRenew(stored, { name, holder, fence, ttlMs }, live, now);
            expect(reply.outcome).toBe(mine ? 'renewed' : 'lost');
            if (mine) until = now + ttlMs;
            stored = write ?? stored;
          }
          if (kind === 'release') {
            const { write, reply } = decideRelease(stored, { name, holder, fence }, now);
            if (live) expect(reply.outcome).toBe(mine ? 'released' : 'notHeld');
            if (mine) owner = -1;
            stored = write ?? stored;
          }
        }
      }),
      { numRuns: 500 },
    );
  });
});
