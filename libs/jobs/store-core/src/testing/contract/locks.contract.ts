/// <reference types="jest" />
import { type LockHolder, lockLimits } from '@das/contracts';
import type { JobId, NodeId, PartId } from '@das/kernel';
import type { ResultStore } from '../result-store.js';
import { type NewScenario, type Scenario, node1, node2, createJobSpec } from './scenario.js';

const ttlMs = lockLimits.ttlMsDefault;
const client = (token: string): LockHolder => ({ kind: 'client', token });
const createHolder = (job: JobId, part: PartId, attempt = 1, node: NodeId = node1): LockHolder => ({
  kind: 'attempt',
  job,
  generation: 1,
  part,
  attempt,
  node,
});
const anna = client('anna');
const bert = client('bert');

const take = (store: ResultStore, holder: LockHolder, name = 'stock') => store.acquireLock({ name, holder, ttlMs });
async function acquireFence(store: ResultStore, holder: LockHolder, name = 'stock'): Promise<number> {
  const reply = await take(store, holder, name);
  if (reply.outcome !== 'acquired') throw new Error(`${name} is not free: ${JSON.stringify(reply)}`);
  return reply.fence;
}
function requireTime({ locks }: Scenario): NonNullable<Scenario['locks']> {
  if (locks === undefined) throw new Error('the test harness cannot advance the time');
  return locks;
}

export function lockRules(given: NewScenario): void {
  describe('locks of users', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('grants a lock to one of twenty clients, and returns the holder and the expiry time to the others', async () => {
      const asked = Array.from({ length: 20 }, (_, i) => take(i % 2 ? s.store : s.other, client(`c${i}`)));
      const replies = await Promise.all(asked);
      const had = replies.flatMap((reply) => (reply.outcome === 'acquired' ? [reply] : []));
      const held = replies.flatMap((reply) => (reply.outcome === 'held' ? [reply] : []));
      expect({ hadLength: had.length, heldLength: held.length }).toEqual({ hadLength: 1, heldLength: 19 });
      for (const { by, expiresAt, leftMs } of held) {
        expect({ by, expiresAt }).toEqual({ by: { kind: 'client', user: 'admin' }, expiresAt: had[0]?.expiresAt });
        expect(leftMs).toBeGreaterThan(0);
        expect(leftMs).toBeLessThanOrEqual(ttlMs);
      }
    });

    it('returns the same fence with a new TTL to the same holder, and a higher fence to the next holder', async () => {
      const fence = await acquireFence(s.store, anna);
      await requireTime(s).pass(ttlMs - 5_000);
      const again = await take(s.other, anna);
      expect(again).toMatchObject({ outcome: 'acquired', fence });
      await requireTime(s).pass(ttlMs - 5_000);
      expect((await take(s.store, bert)).outcome).toBe('held');
      expect(await s.store.releaseLock({ name: 'stock', holder: anna })).toEqual({ outcome: 'released' });
      expect(await acquireFence(s.store, bert)).toBeGreaterThan(fence);
    });

    it('expires a lock exactly after its TTL, so that its former holder can neither renew nor release it', async () => {
      const fence = await acquireFence(s.store, anna);
      await requireTime(s).pass(ttlMs);
      expect(await s.store.renewLock({ name: 'stock', holder: anna, ttlMs })).toEqual({ outcome: 'lost' });
      const next = await acquireFence(s.other, bert);
      expect(next).toBeGreaterThan(fence);
      expect(await s.store.releaseLock({ name: 'stock', holder: anna })).toEqual({ outcome: 'notHeld' });
      expect((await take(s.store, anna)).outcome).toBe('held');
      await requireTime(s).pass(ttlMs);
      expect(await acquireFence(s.store, anna)).toBeGreaterThan(next);
    });

    it('restarts the TTL when a lock is renewed', async () => {
      const fence = await acquireFence(s.store, anna);
      await requireTime(s).pass(ttlMs - 1_000);
      expect(await s.store.renewLock({ name: 'stock', holder: anna, fence, ttlMs: 60_000 })).toMatchObject({
        outcome: 'renewed',
        fence,
        leftMs: 60_000,
      });
      await requireTime(s).pass(50_000);
      expect((await take(s.other, bert)).outcome).toBe('held');
    });

    it('distinguishes a lock with an earlier fence from the current one', async () => {
      const first = await acquireFence(s.store, anna);
      await s.store.releaseLock({ name: 'stock', holder: anna, fence: first });
      const fence = await acquireFence(s.store, anna);
      expect(fence).toBeGreaterThan(first);
      const late = { name: 'stock', holder: anna, fence: first };
      expect(await s.store.releaseLock(late)).toEqual({ outcome: 'notHeld' });
      expect(await s.store.renewLock({ ...late, ttlMs })).toEqual({ outcome: 'lost' });
      expect((await take(s.other, bert)).outcome).toBe('held');
    });

    it('returns an outcome without an error if a client releases a lock that it does not hold', async () => {
      const release = (holder: LockHolder) => s.store.releaseLock({ name: 'stock', holder });
      expect(await release(anna)).toEqual({ outcome: 'notHeld' });
      await take(s.store, anna);
      expect(await release(bert)).toEqual({ outcome: 'notHeld' });
      expect(await release(anna)).toEqual({ outcome: 'released' });
      expect(await release(anna)).toEqual({ outcome: 'notHeld' });
    });

    it('treats locks with different names separately', async () => {
      await take(s.store, anna, 'a');
      expect((await take(s.store, bert, 'a:b')).outcome).toBe('acquired');
    });

    it('never decreases a fence, even after the name was deleted', async () => {
      let highest = 0;
      for (let i = 0; i < 5; i++) {
        highest = await acquireFence(s.store, anna);
        await s.store.releaseLock({ name: 'stock', holder: anna });
      }
      await take(s.store, bert, 'held');
      await requireTime(s).forget();
      expect(await acquireFence(s.other, anna)).toBeGreaterThan(highest);
      expect((await take(s.store, anna, 'held')).outcome).toBe('held');
    });
  });

  describe('locks held by an attempt', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    const acquireForAttempt = async (s: Scenario) => {
      const job = await s.create();
      const [part] = await s.assign(job, [0, 5]);
      if (part === undefined) throw new Error('nothing was assigned');
      const fence = await acquireFence(s.store, createHolder(job, part));
      expect(await take(s.other, bert)).toMatchObject({ outcome: 'held', by: createHolder(job, part) });
      return { job, part, fence };
    };

    const ends: Record<string, (s: Scenario, job: JobId, part: PartId) => Promise<unknown>> = {
      'the leader ended it': (s, job, part) => s.save(job, { ended: [[part, 1]] }),
      'it committed': (s, job, part) => s.commit(job, part),
      'its commit split the part': (s, job, part) =>
        s.commit(job, part, { done: [[0, 2]], failed: [2], unfinished: [[3, 5]] }),
      'its job was cancelled': (s, job) => s.store.cancelJob({ job, reason: 'enough' }),
      'its job failed': (s, job) => s.advance(job, 'failed'),
    };
    it.each(Object.entries(ends))('are free as soon as %s, even before their TTL expires', async (_, end) => {
      const { job, part, fence } = await acquireForAttempt(s);
      await end(s, job, part);
      expect(await acquireFence(s.other, bert)).toBeGreaterThan(fence);
      expect(await s.store.releaseLock({ name: 'stock', holder: createHolder(job, part), fence })).toEqual({
        outcome: 'notHeld',
      });
    });

    it('belong to the owner of the job, and can be released by force', async () => {
      const [job, part] = await s.start(createJobSpec({ owner: 'ann' }));
      const fence = await acquireFence(s.store, createHolder(job, part));
      const by = { ...createHolder(job, part), user: 'ann' };
      expect(await take(s.other, bert)).toMatchObject({ outcome: 'held', by });
      for (const reply of [{ outcome: 'released', by }, { outcome: 'notHeld' }])
        expect(await s.other.releaseLock({ name: 'stock', holder: { kind: 'any' } })).toEqual(reply);
      expect(await acquireFence(s.other, bert)).toBeGreaterThan(fence);
    });

    it('are free when the items of the job restart', async () => {
      const job = await s.create(createJobSpec({ input: { kind: 'split' }, functions: { split: true } }));
      const part = await s.assignStep(job, 'split');
      const fence = await acquireFence(s.store, createHolder(job, part));
      await s.store.restartSplit({ attempt: { job, generation: 1, part, attempt: 1 }, reason: 'other items' });
      expect(await acquireFence(s.store, bert)).toBeGreaterThan(fence);
    });

    it('stay held if another attempt of the part ends', async () => {
      const { job, part } = await acquireForAttempt(s);
      await s.save(job, { attempts: [[part, 2]] }, 1, node2);
      expect((await take(s.store, createHolder(job, part, 2, node2))).outcome).toBe('held');
      await s.save(job, { ended: [[part, 2]] });
      expect((await take(s.store, bert)).outcome).toBe('held');
    });

    it('can be neither acquired nor renewed by an attempt that is not live', async () => {
      const { job, part, fence } = await acquireForAttempt(s);
      const mine = createHolder(job, part);
      await s.save(job, { ended: [[part, 1]] });
      expect(await take(s.store, mine)).toEqual({ outcome: 'staleAttempt' });
      expect(await s.store.renewLock({ name: 'stock', holder: mine, fence, ttlMs })).toEqual({ outcome: 'lost' });
      expect(await take(s.store, mine, 'never-taken')).toEqual({ outcome: 'staleAttempt' });
      for (const stranger of [createHolder('job-x' as JobId, part), createHolder(job, 'map:7-8' as PartId)])
        expect(await take(s.store, stranger)).toEqual({ outcome: 'staleAttempt' });
    });
  });
}
