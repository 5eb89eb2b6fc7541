import { type Failure, type JobState, limits, formatPartId } from '@das/contracts';
import { type PartId, parseJobId, parseNodeId } from '@das/kernel';
import { type AdvanceRequest, type PartTally } from './advance-decision.js';
import { decideAdvance } from './advance.js';
import { createHookPart, mayStart } from './outcome.js';
import { decideSave } from './save-plan.js';
import {
  type JobFacts,
  type StoredAttempt,
  type StoredPart,
  createPart,
  withAttempts,
  calculateHookCooldown,
} from './parts.js';

const job = parseJobId('job-1');
const node = parseNodeId('node-1');
const leaderRef = { term: 1, leader: node, writeSeq: 0 };
const now = 1_000_000;
const reason: Failure = { code: 'ITEM_RAISED', message: 'item 3 raised', item: 3 };
const ofHook: Failure = { code: 'PART_RETURNED', message: 'nobody can', part: formatPartId('hook', 0, 1, 0) };
const facts = (change: Partial<JobFacts> = {}): JobFacts => ({
  state: 'running',
  generation: 1,
  sealed: true,
  items: 10,
  cut: 10,
  retries: 1,
  reduces: false,
  onSuccess: true,
  onFailure: true,
  ...change,
});
const tally = (change: Partial<PartTally> = {}): PartTally => ({ open: 0, failed: 0, fatal: false, ...change });
const ask = (to: JobState, failure?: Failure): AdvanceRequest => ({
  leaderRef,
  job,
  generation: 1,
  to,
  parts: [],
  failure,
});
const newFinalizingJob = (outcome: 'succeeded' | 'failed') => {
  const { decision } = decideAdvance(facts(), tally(), ask(outcome, outcome === 'failed' ? reason : undefined), now);
  return facts({ state: 'finalizing', decision });
};

describe('the decision', () => {
  it('is stored if the requested outcome has a hook, with the hook as the only part', () => {
    expect(decideAdvance(facts(), tally(), ask('succeeded'), now)).toEqual({
      outcome: 'advanced',
      to: 'finalizing',
      parts: [createHookPart()],
      decision: { id: 'job-1-succeeded', outcome: 'succeeded', decidedAt: now },
    });
    expect(decideAdvance(facts(), tally({ open: 1 }), ask('failed', reason), now).decision).toEqual({
      id: 'job-1-failed',
      outcome: 'failed',
      failure: reason,
      decidedAt: now,
    });
  });

  it('is not stored for an outcome without a hook, nor before all parts are committed', () => {
    const none = facts({ onSuccess: false });
    expect(decideAdvance(none, tally(), ask('succeeded'), now)).toMatchObject({ to: 'succeeded', parts: [] });
    expect(decideAdvance(none, tally(), ask('succeeded'), now).decision).toBeUndefined();
    const other = facts({ onFailure: false });
    expect(decideAdvance(other, tally(), ask('failed', reason), now)).toMatchObject({ to: 'failed', failure: reason });
    for (const given of [{ open: 1 }, { fatal: true }] as const)
      expect(decideAdvance(facts(), tally(given), ask('succeeded'), now)).toEqual({ outcome: 'partsOpen', parts: [] });
    expect(decideAdvance(facts({ cut: 9 }), tally(), ask('succeeded'), now).outcome).toBe('partsOpen');
  });

  it('never changes: after the hook has ended, the job ends with the decided outcome', () => {
    for (const outcome of ['succeeded', 'failed'] as const) {
      const about = newFinalizingJob(outcome);
      const other = outcome === 'succeeded' ? 'failed' : 'succeeded';
      for (const given of [tally(), tally({ open: 1 })])
        expect(decideAdvance(about, given, ask(other, reason), now)).toEqual({ outcome: 'decided', parts: [] });
      expect(decideAdvance(about, tally(), ask('gathering'), now).outcome).toBe('decided');
      expect(decideAdvance(about, tally({ open: 1 }), ask(outcome), now).outcome).toBe('partsOpen');
      expect(decideAdvance(about, tally({ fatal: true, failed: 7 }), ask(outcome), now)).toMatchObject({
        outcome: 'advanced',
        to: outcome,
        parts: [],
        failure: outcome === 'failed' ? reason : undefined,
      });
    }
  });

  it('does not abandon the hook if the same request arrives twice', () => {
    expect(decideAdvance(newFinalizingJob('failed'), tally({ open: 1 }), ask('failed', reason), now).outcome).toBe(
      'partsOpen',
    );
  });

  it('stays if the hook fails or is abandoned, and the job contains the reason', () => {
    const hook: Failure = { code: 'ITEM_RAISED', message: 'on_failure failed' };
    const about = newFinalizingJob('failed');
    expect(decideAdvance(about, tally({ hook }), ask('failed'), now)).toMatchObject({
      to: 'failed',
      failure: reason,
      hookFailure: hook,
    });
    expect(decideAdvance(about, tally({ open: 1 }), ask('failed', ofHook), now)).toMatchObject({
      to: 'failed',
      failure: reason,
      hookFailure: ofHook,
    });
    expect(decideAdvance(about, tally({ open: 1 }), ask('succeeded', ofHook), now).outcome).toBe('decided');
  });

  it('is not made for a cancelled job', () => {
    expect(decideAdvance(facts({ state: 'cancelled' }), tally(), ask('succeeded'), now).outcome).toBe('jobEnded');
  });
});

describe('the plan of a leader for a finalizing job', () => {
  const hook = createHookPart();
  const save = (parts: readonly StoredPart[], request: object, about = newFinalizingJob('failed')) => {
    const stored = new Map<PartId, StoredPart>(parts.map((part) => [part.part, part]));
    const whole = { leaderRef, parts: [], cuts: [], attempts: [], ended: [], ...request };
    return decideSave({ id: job, job: about, parts: stored, request: whole, now });
  };
  const attempt = (number: number) => ({ job, generation: 1, part: hook.part, attempt: number, node });
  const newPart = (part: StoredPart) => ({ job, generation: 1, ...part });

  it('contains only attempts of the hook, and no new parts', () => {
    expect(save([hook], { attempts: [attempt(1)] }).updated).toMatchObject([{ part: hook.part, state: 'assigned' }]);
    const late = { parts: [newPart(createPart('map', 6, 10, 0))], cuts: [{ job, generation: 1, cut: 10 }] };
    expect(save([hook], late, { ...newFinalizingJob('failed'), cut: 6 })).toMatchObject({
      inserted: [],
      cut: 6,
      stale: true,
    });
    for (const part of [createPart('gather', 0, 1, 0), createPart('hook', 0, 1, 5)])
      expect(save([hook], { parts: [newPart(part)] })).toMatchObject({ inserted: [], stale: true });
  });

  it('contains no hook before the decision', () => {
    expect(save([], { parts: [newPart(hook)] }, facts())).toMatchObject({ inserted: [], stale: true });
  });

  it('never contains a second live attempt of the hook, nor an attempt during its cooldown', () => {
    const one: StoredAttempt = { attempt: 1, node, term: 1, state: 'live', startedAt: now - 10 };
    const live = withAttempts(hook, [one]);
    expect(save([live], { attempts: [attempt(2)] })).toMatchObject({ updated: [], refused: [live.part] });
    const createEndedHook = (at: number) =>
      withAttempts(hook, [{ ...one, state: 'ended', endedAt: at, reason: 'lost' }]);
    expect(save([createEndedHook(now - 100)], { attempts: [attempt(2)] })).toMatchObject({
      updated: [],
      refused: [live.part],
    });
    expect(save([createEndedHook(now - limits.hookCooldownMs)], { attempts: [attempt(2)] })).toMatchObject({
      stale: false,
    });
  });
});

describe('the cooldown of a hook', () => {
  const newEndedPart = (kind: 'hook' | 'gather', endedAt: number): StoredPart =>
    withAttempts(createPart(kind, 0, 1, 0), [{ attempt: 1, node, term: 1, state: 'ended', startedAt: 1, endedAt }]);

  it('is longer than the lease of the worker, and only exists for hooks', () => {
    expect(limits.hookCooldownMs).toBeGreaterThan(limits.hookLeaseMs);
    expect(limits.hookLeaseMs).toBeGreaterThan(limits.hookConfirmMs);
    expect([
      calculateHookCooldown(newEndedPart('hook', now - 1), now),
      calculateHookCooldown(newEndedPart('hook', now - 4_000), now),
    ]).toEqual([3_999, 0]);
    expect([
      calculateHookCooldown(createHookPart(), now),
      calculateHookCooldown(newEndedPart('gather', now), now),
    ]).toEqual([0, 0]);
    expect([mayStart(newEndedPart('hook', now), now), mayStart(newEndedPart('gather', now), now)]).toEqual([
      false,
      true,
    ]);
  });
});
