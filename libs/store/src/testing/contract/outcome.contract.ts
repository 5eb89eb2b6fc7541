/// <reference types="jest" />
import { type Failure, limits, formatPartId } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type NewScenario, type Scenario, node2, none, createJobSpec } from './scenario.js';

const hook = formatPartId('hook', 0, 1, 0);
const both = { functions: { on_success: true, on_failure: true } };
const cannot: Failure = { code: 'PART_RETURNED', message: 'no node can run it', part: hook };

/** Creates a job whose items are all committed. */
async function allCommitted(s: Scenario, change: Parameters<typeof createJobSpec>[0] = both): Promise<JobId> {
  const [job, part] = await s.start(createJobSpec(change));
  await s.commit(job, part);
  return job;
}

const getRecord = async (s: Scenario, job: JobId) => (await s.store.getJob({ job })).job!;

export function outcomeRules(given: NewScenario): void {
  describe('an outcome with a hook', () => {
    let s: Scenario;
    beforeEach(async () => void (s = await given()));

    it('is decided first: the job is finalizing, and ends with this outcome after the hook is committed', async () => {
      const job = await allCommitted(s);
      const settled = await s.advance(job, 'succeeded');
      const decision = { id: `${job}-succeeded`, outcome: 'succeeded', decidedAt: expect.any(Number) };
      expect(settled).toMatchObject({ outcome: 'advanced', job: { state: 'finalizing', decision } });
      expect(settled.job?.finishedAt).toBeUndefined();
      expect(await s.open(job)).toEqual([hook]);
      expect((await s.store.loadJobs({})).jobs.map(({ record }) => record.spec.job)).toEqual([job]);
      expect((await s.store.listJobs({ state: 'finalizing', limit: 10 })).jobs).toHaveLength(1);
      expect((await s.advance(job, 'succeeded')).outcome).toBe('partsOpen');
      await s.save(job, { attempts: [[hook, 1]] });
      expect((await s.commit(job, hook)).outcome).toBe('committed');
      expect((await s.advance(job, 'failed')).outcome).toBe('decided');
      expect(await s.advance(job, 'succeeded')).toMatchObject({ outcome: 'advanced', job: { state: 'succeeded' } });
      const ended = await getRecord(s, job);
      expect(ended.decision).toEqual(settled.job?.decision);
      expect([ended.failure, ended.hookFailure]).toEqual([undefined, undefined]);
      expect(ended.finishedAt).toBeGreaterThan(0);
      expect(await s.readCounts(job)).toMatchObject({ committed: 10, failed: 0, open: 0 });
      expect(await s.drainEvents()).toEqual(['running 1', 'finalizing 1', 'succeeded 1']);
    });

    it('cancels the open parts if the job failed, and is announced only when the job ends', async () => {
      const job = await s.create(createJobSpec(both));
      const [part] = await s.assign(job, [0, 5]);
      const { job: finalizing } = await s.advance(job, 'failed');
      expect(finalizing).toMatchObject({
        state: 'finalizing',
        decision: { outcome: 'failed', failure: { code: 'TEST' } },
      });
      expect(finalizing?.failure).toBeUndefined();
      expect((await s.commit(job, part!)).outcome).toBe('staleAttempt');
      expect(await s.readOutput(job)).toBe('');
      expect((await s.store.listParts({ job, limit: 10 })).parts).toMatchObject([
        { part, state: 'cancelled', attempts: [{ state: 'ended' }] },
        { part: hook, state: 'pending' },
      ]);
      expect(await s.save(job, { parts: [formatPartId('map', 5, 10, 0)], cut: 10 })).toMatchObject({ stale: [job] });
      expect(await s.open(job)).toEqual([hook]);
      await s.save(job, { attempts: [[hook, 1]] });
      await s.commit(job, hook);
      expect(await s.advance(job, 'failed')).toMatchObject({ job: { state: 'failed', failure: { code: 'TEST' } } });
    });

    it('has one decision if two leaders decide differently at the same time, and the other leader receives it', async () => {
      for (let round = 0; round < 10; round++) {
        const job = await allCommitted(s);
        const [one, other] = await Promise.all([
          s.advance(job, 'succeeded', [], 1, round % 2 ? s.store : s.other),
          s.advance(job, 'failed', [], 1, round % 2 ? s.other : s.store),
        ]);
        expect([one.outcome, other.outcome].sort()).toEqual(['advanced', 'decided']);
        const { decision } = await getRecord(s, job);
        expect(decision?.outcome).toBe(one.outcome === 'advanced' ? 'succeeded' : 'failed');
        expect([one.job?.decision, other.job?.decision]).toEqual([decision, decision]);
        expect(await s.open(job)).toEqual([hook]);
        expect((await s.drainEvents()).filter((event) => event.startsWith('finalizing'))).toHaveLength(1);
      }
    });

    it('is either decided or replaced by a cancellation, never both', async () => {
      for (let round = 0; round < 10; round++) {
        const job = await allCommitted(s);
        const [advance, cancel] = await Promise.all([
          s.advance(job, 'succeeded'),
          s.other.cancelJob({ job, reason: 'race' }),
        ]);
        const { state, decision } = await getRecord(s, job);
        if (state === 'finalizing') expect([advance.outcome, cancel.outcome]).toEqual(['advanced', 'decided']);
        else expect([state, advance.outcome, cancel.outcome]).toEqual(['cancelled', 'jobEnded', 'cancelled']);
        expect(decision?.outcome).toBe(state === 'finalizing' ? 'succeeded' : undefined);
      }
    });

    it('stays if the hook fails permanently, and the job contains the reason', async () => {
      const job = await allCommitted(s, { ...both, options: { retries: 1 } });
      await s.advance(job, 'succeeded');
      await s.save(job, { attempts: [[hook, 1]] });
      await s.commit(job, hook, { done: [], failed: [0] });
      const again = formatPartId('hook', 0, 1, 1);
      expect(await s.open(job)).toEqual([again]);
      expect((await s.advance(job, 'succeeded')).outcome).toBe('partsOpen');
      await s.save(job, { attempts: [[again, 1]] });
      await s.commit(job, again, { done: [], failed: [0] });
      expect((await s.advance(job, 'failed')).outcome).toBe('decided');
      await s.advance(job, 'succeeded');
      const { state, failure, hookFailure } = await getRecord(s, job);
      expect([state, failure, hookFailure?.code]).toEqual(['succeeded', undefined, 'SCRIPT_RAISED']);
      expect((await s.advance(job, 'succeeded')).job?.hookFailure).toEqual(hookFailure);
    });

    it('stays if the hook is abandoned', async () => {
      const job = await allCommitted(s);
      await s.advance(job, 'failed');
      const giveUp = {
        leaderRef: s.leaderRef(),
        job,
        generation: 1,
        to: 'failed' as const,
        parts: [],
        failure: cannot,
      };
      const { job: ended } = await s.store.advanceJob(giveUp);
      expect(ended).toMatchObject({ state: 'failed', failure: { code: 'TEST' }, hookFailure: cannot });
      expect(await s.open(job)).toEqual([]);
    });

    it('is rejected from a leader of an earlier term, and not decided if it has no hook', async () => {
      const job = await allCommitted(s, { functions: { on_failure: true } });
      const old = s.leaderRef();
      await s.lead(node2);
      const late = { leaderRef: old, job, generation: 1, to: 'failed' as const, parts: [] };
      expect((await s.store.advanceJob(late)).outcome).toBe('staleTerm');
      expect(await s.advance(job, 'succeeded')).toMatchObject({ job: { state: 'succeeded' } });
      expect((await getRecord(s, job)).decision).toBeUndefined();
    });
  });

  describe('the attempts of a hook', () => {
    let s: Scenario;
    beforeEach(async () => void (s = await given()));

    it('run one at a time: the next one starts only when the worker of the previous one must have stopped', async () => {
      const job = await allCommitted(s);
      await s.advance(job, 'succeeded');
      const began = Date.now();
      await s.save(job, { attempts: [[hook, 1]] });
      expect(await s.save(job, { attempts: [[hook, 2]] })).toMatchObject({ refused: [{ job, part: hook }] });
      await s.save(job, { ended: [[hook, 1]] });
      expect(await s.save(job, { attempts: [[hook, 2]] })).toMatchObject({ refused: [{ job, part: hook }] });
      const { parts } = await s.store.loadParts({ job, generation: 1 });
      expect(parts).toMatchObject([{ part: hook, state: 'pending', lastAttempt: 1, live: [] }]);
      expect(parts[0]?.cooldownMs).toBeGreaterThan(limits.hookLeaseMs - (Date.now() - began));
      expect(parts[0]?.cooldownMs).toBeLessThanOrEqual(limits.hookCooldownMs);
      expect((await s.commit(job, hook)).outcome).toBe('staleAttempt');
    });

    it('are confirmed only while they are live', async () => {
      const job = await allCommitted(s);
      await s.advance(job, 'succeeded');
      await s.save(job, { attempts: [[hook, 1]] });
      const confirm = async () => {
        const attempt = { job, generation: 1, part: hook, attempt: 1 };
        return (await s.store.stageOutput({ attempt, rows: [] }, none)).outcome;
      };
      expect([await confirm(), await confirm()]).toEqual(['staged', 'staged']);
      await s.save(job, { ended: [[hook, 1]] });
      expect(await confirm()).toBe('staleAttempt');
    });

    it('have no output', async () => {
      const job = await allCommitted(s);
      await s.advance(job, 'succeeded');
      await s.save(job, { attempts: [[hook, 1]] });
      const rows = [{ row: { kind: 'map' as const, bucket: 0, from: 0, to: 1, seq: 9 }, text: 'x\n' }];
      await expect(s.commit(job, hook, { rows })).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
    });
  });
}
