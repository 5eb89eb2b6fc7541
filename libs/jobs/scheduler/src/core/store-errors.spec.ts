import { Fault } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { checkState, createHeartbeat, createJobRecord } from '../testing/assigner.scenario.js';
import { defaultAssignerConfig } from './assigner/config.js';
import { endRefusalsMax, refusalsMax, retryPauseMaxMs, toPermanentFailure } from './assigner/tracker/store-errors.js';
import { createScheduler, stepScheduler } from './scheduler.js';
import { type SchedulerEffect, type SchedulerEvent, pollMs, resetPauseMaxMs } from './scheduler-types.js';

const node = parseNodeId('node-1');
/** Slots of the node, enough for all parts of all jobs. */
const slots = 64;
const refusal = { code: 'INTERNAL', message: 'unsupported Unicode escape sequence' };
const counts = { committed: 0, failed: 0, open: 0 };
type Reply = (effect: SchedulerEffect) => SchedulerEvent | undefined;

/** A scheduler with a fake store. `reply` can replace the store's reply to an effect. A `wait` effect advances the time. */
class FakeCluster {
  readonly state = createScheduler(3, node, defaultAssignerConfig, Number.POSITIVE_INFINITY, 0);
  readonly effects: Array<{ at: number; effect: SchedulerEffect }> = [];
  now = 0;
  readonly #records = new Map(['a', 'b', 'c', 'd'].map((id) => [id, createJobRecord(id, id === 'a' ? 0 : 8)]));

  constructor(private readonly reply: Reply) {}

  run(ms: number): void {
    const end = this.now + ms;
    for (; this.now < end; this.now += 500) {
      this.handle({ kind: 'heartbeat', heartbeat: createHeartbeat(node, slots, this.listLiveAttempts()) });
      if (this.now % pollMs === 0) this.handle({ kind: 'poll' });
    }
  }
  handle(event: SchedulerEvent): void {
    const effects = stepScheduler(this.state, event, this.now);
    checkState(this.state.assigner);
    for (const effect of effects) {
      this.effects.push({ at: this.now, effect });
      const nextEvent = this.reply(effect) ?? this.perform(effect);
      if (nextEvent !== undefined) this.handle(nextEvent);
    }
  }
  listLiveAttempts() {
    const live = [...(this.state.assigner.nodes.get(node)?.live.values() ?? [])];
    return live.map(({ ref }) => ({ ...ref, phase: 'running' as const, items: 0, runningMs: 0 }));
  }
  perform(effect: SchedulerEffect): SchedulerEvent | undefined {
    const jobs = [...this.#records.values()].map((record) => ({ record, counts }));
    if (effect.kind === 'save')
      return {
        kind: 'saved',
        writeSeq: effect.request.leaderRef.writeSeq,
        reply: { outcome: 'saved', term: 3, stale: [] },
      };
    if (effect.kind === 'readJobs') return { kind: 'jobsRead', epoch: effect.epoch, jobs };
    if (effect.kind === 'readJob')
      return {
        kind: 'jobRead',
        read: effect.read,
        found: jobs.find(({ record }) => record.spec.job === effect.read.job),
      };
    if (effect.kind === 'readParts') return { kind: 'partsRead', read: effect.read, parts: [], bytesPerItem: 0 };
    if (effect.kind === 'wait') {
      this.now += effect.ms;
      return { kind: 'waited', epoch: effect.epoch };
    }
    if (effect.kind !== 'advance') return undefined;
    const { job, to } = effect.request;
    const record = { ...createJobRecord(job, 0), state: to, finishedAt: 1 };
    this.#records.delete(job);
    return { ...effect, kind: 'advanceReplied', reply: { outcome: 'advanced', job: record } };
  }
  advances(job: string) {
    return this.effects.flatMap(({ at, effect }) =>
      effect.kind === 'advance' && effect.request.job === job ? [{ at, ...effect.request }] : [],
    );
  }
  getSentJobs(): string[] {
    return this.effects.flatMap(({ effect }) => (effect.kind === 'send' ? [effect.request.spec.job] : [])).sort();
  }
}

describe('a store error', () => {
  it('is temporary only if its field `retryable` is set', () => {
    expect(toPermanentFailure(new Fault('STORE_UNAVAILABLE', 'away'))).toBeUndefined();
    expect(toPermanentFailure(new Fault('REQUEST_INVALID', 'no', { hint: 'h' }))).toEqual({
      code: 'REQUEST_INVALID',
      message: 'no',
      hint: 'h',
    });
    expect(toPermanentFailure(new TypeError('defect'))).toEqual({ code: 'INTERNAL', message: 'defect' });
  });

  it('fails the job with its reason if it is permanent', () => {
    const cluster = new FakeCluster((effect) =>
      effect.kind === 'advance' && effect.request.to === 'succeeded'
        ? { ...effect, kind: 'advanceReplied', reply: undefined, refusal }
        : undefined,
    );
    cluster.run(10_000);
    expect(cluster.advances('a').map(({ to }) => to)).toEqual([...Array(refusalsMax).fill('succeeded'), 'failed']);
    expect(cluster.advances('a').at(-1)?.failure).toEqual(refusal);
  });

  it('stops the retries after several refusals, and the followers of the job are notified', () => {
    const cluster = new FakeCluster((effect) =>
      effect.kind === 'advance' ? { ...effect, kind: 'advanceReplied', reply: undefined, refusal } : undefined,
    );
    cluster.run(120_000);
    expect(cluster.advances('a')).toHaveLength(endRefusalsMax);
    const notes = cluster.effects.flatMap(({ effect }) => (effect.kind === 'note' ? [effect.message] : []));
    expect(notes).toEqual([expect.stringContaining(refusal.message)]);
  });

  it('causes retries with growing pauses if it is temporary, and never fails the job', () => {
    const cluster = new FakeCluster((effect) =>
      effect.kind === 'advance' ? { ...effect, kind: 'advanceReplied', reply: undefined } : undefined,
    );
    cluster.run(60_000);
    const tries = cluster.advances('a');
    expect(new Set(tries.map(({ to }) => to))).toEqual(new Set(['succeeded']));
    expect(tries.length).toBeLessThan(5 + 60_000 / retryPauseMaxMs);
    expect(tries.length).toBeGreaterThan(10);
  });

  it('affects only its own job in a plan with several jobs', () => {
    const cluster = new FakeCluster((effect) =>
      effect.kind === 'save' && effect.request.attempts.some(({ job }) => job === 'c')
        ? { kind: 'saved', writeSeq: effect.request.leaderRef.writeSeq, reply: undefined, refusal }
        : undefined,
    );
    cluster.run(10_000);
    expect(cluster.getSentJobs()).toEqual(expect.arrayContaining(['b', 'd']));
    expect(cluster.getSentJobs()).not.toContain('c');
    expect(cluster.advances('c')).toMatchObject([{ to: 'failed', failure: refusal }]);
    expect([...cluster.advances('b'), ...cluster.advances('d')]).toEqual([]);
  });

  it('does not prevent a new leader from reading the jobs that follow', () => {
    const cluster = new FakeCluster((effect) =>
      effect.kind === 'readParts' && effect.read.loaded.record.spec.job === 'b'
        ? { kind: 'readFailed', read: effect.read, refusal }
        : undefined,
    );
    cluster.run(10_000);
    expect(cluster.state.assigner.jobs.allLoaded).toBe(true);
    expect(new Set(cluster.getSentJobs())).toEqual(new Set(['c', 'd']));
    expect(cluster.advances('b')).toMatchObject([{ to: 'failed', failure: refusal }]);
  });

  it('doubles the pause before the next reload if every save fails', () => {
    const { state } = new FakeCluster(() => undefined);
    const waits: number[] = [];
    for (let epoch = 1; epoch <= 6; epoch += 1) {
      stepScheduler(state, { kind: 'jobCreated', record: createJobRecord('b', 8) }, 0);
      const [save] = stepScheduler(state, { kind: 'heartbeat', heartbeat: createHeartbeat(node, slots, []) }, 0);
      const writeSeq = save?.kind === 'save' ? save.request.leaderRef.writeSeq : -1;
      const [wait] = stepScheduler(state, { kind: 'saved', writeSeq, reply: undefined }, 0);
      if (wait?.kind === 'wait') waits.push(wait.ms);
      expect(stepScheduler(state, { kind: 'poll' }, 0)).toEqual([]);
      expect(stepScheduler(state, { kind: 'waited', epoch }, 0)).toEqual([{ kind: 'readJobs', epoch }]);
    }
    expect(waits).toEqual([500, 1_000, 2_000, resetPauseMaxMs, resetPauseMaxMs, resetPauseMaxMs]);
  });
});

it('an assignment that a node permanently rejects goes to another node', () => {
  const cluster = new FakeCluster(() => undefined);
  cluster.run(500);
  const send = cluster.effects.map(({ effect }) => effect).find((effect) => effect.kind === 'send');
  const other = parseNodeId('node-2');
  cluster.handle({ kind: 'heartbeat', heartbeat: createHeartbeat(other, slots, []) });
  const attempts = send?.kind === 'send' ? send.request.assignments : [];
  cluster.handle({ kind: 'sendRefused', node, attempts, reason: 'too large' });
  const sends = cluster.effects.flatMap(({ effect }) => (effect.kind === 'send' ? [effect] : []));
  const again = sends.filter(({ request }) => request.assignments.some(({ attempt }) => attempt === 2));
  expect(again).toMatchObject([{ node: other }]);
  expect(again[0]?.request.assignments.map(({ part }) => part)).toEqual(attempts.map(({ part }) => part));
});
