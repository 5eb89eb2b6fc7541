// @tier ci
import { advanceJob, assignParts, formatPartId, jobEventSchema, limits, savePlan, stopAttempts } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import * as fc from 'fast-check';
import { checkState, createJobRecord, createHeartbeat, noFunctions, openPart } from '../testing/assigner.scenario.js';
import { hasWork } from './assigner/conditions/ready-jobs.js';
import { defaultAssignerConfig } from './assigner/config.js';
import { createScheduler, stepScheduler } from './scheduler.js';
import type { SchedulerEffect, SchedulerEvent } from './scheduler-types.js';

const contracts = { save: savePlan, send: assignParts, stop: stopAttempts, advance: advanceJob } as const;

/** Throws if a request or a message does not match its contract. */
function checkEffect(effect: SchedulerEffect): void {
  if (effect.kind === 'note') return void jobEventSchema.parse({ ...effect, event: 'note', at: 0 });
  if (!(effect.kind in contracts) || !('request' in effect)) return;
  contracts[effect.kind].request.parse(effect.request);
  const bytes = Buffer.byteLength(JSON.stringify(effect.request));
  if (bytes > limits.payloadBytesMax) throw new RangeError(`a ${effect.kind} request has ${bytes} bytes`);
}

const nodes = Array.from({ length: 20 }, (_, i) => parseNodeId(`${'n'.repeat(60)}-${i}`));
const longId = 'j'.repeat(58);

/** A scheduler whose effects are all checked against the contracts. The test decides when the store replies. */
class CheckedScheduler {
  readonly state = createScheduler(1, nodes[0]!, defaultAssignerConfig, Number.POSITIVE_INFINITY, 0);
  now = 10_000;
  #saving: number | undefined;
  #jobs = 0;

  handle(event: SchedulerEvent): void {
    const effects = stepScheduler(this.state, event, this.now);
    checkState(this.state.assigner);
    for (const effect of effects) {
      checkEffect(effect);
      if (effect.kind === 'save') this.#saving = effect.request.leaderRef.writeSeq;
    }
    for (const effect of effects) if (effect.kind === 'wait') this.handle({ kind: 'waited', epoch: effect.epoch });
    if (effects.some((effect) => effect.kind === 'planAgain')) this.handle({ kind: 'tick' });
  }
  /** Loads a job as a new leader does. All its parts have an attempt on one of the nodes. */
  load(parts: number, on: readonly NodeId[]): void {
    const record = createJobRecord(`${longId}${this.#jobs++}`, parts, { cut: parts });
    const open = Array.from({ length: parts }, (_, from) => {
      const live = [{ attempt: 1, node: on[from % on.length]! }];
      return openPart('map', from, from + 1, { state: 'assigned', lastAttempt: 1, live });
    });
    const loaded = { record, counts: { committed: 0, failed: 0, open: parts } };
    const ask = { epoch: this.state.epoch, loaded, polled: false, wanted: true };
    this.handle({ kind: 'partsRead', read: ask, parts: open, bytesPerItem: 0 });
  }
  create(jobs: number, items: number, step: 'main' | 'reduce' | 'map'): void {
    const functions = { ...noFunctions, map: true, reduce: step === 'reduce' };
    const input = step === 'main' ? { input: { kind: 'none' as const } } : {};
    for (let i = 0; i < jobs; i += 1) {
      const record = createJobRecord(`${longId}${this.#jobs++}`, items, { spec: { functions, ...input } });
      const loaded = { record, counts: { committed: 0, failed: 0, open: 0 } };
      const ask = { epoch: this.state.epoch, loaded, polled: false, wanted: true };
      this.handle({ kind: 'partsRead', read: ask, parts: [], bytesPerItem: 0 });
    }
  }
  heartbeat(node: NodeId, slots: number, isHolding: boolean, unknown = 0): void {
    const live = [...(this.state.assigner.nodes.get(node)?.live.values() ?? [])].map(({ ref }) => ref);
    const job = createJobRecord('unknown', 1).spec.job;
    const unknownAttempts = Array.from({ length: unknown }, (_, i) => ({
      job,
      generation: 1,
      part: formatPartId('map', i, i + 1, 0),
      attempt: 1,
    }));
    const held = [...(isHolding ? live : []), ...unknownAttempts].map((ref) => ({
      ...ref,
      phase: 'running' as const,
      items: 1,
      runningMs: 0.01,
    }));
    this.handle({ kind: 'heartbeat', heartbeat: createHeartbeat(node, slots, held) });
  }
  finish(node: NodeId, reason: string): void {
    const live = [...(this.state.assigner.nodes.get(node)?.live.values() ?? [])][0];
    if (live === undefined) return;
    const outcome = reason === '' ? { outcome: 'committed' as const } : { outcome: 'abandoned' as const, reason };
    const done = { kind: 'map' as const, node, items: 1, busyMs: 0.01, children: [], failed: [] };
    this.handle({ kind: 'attemptFinished', finished: { attempt: live.ref, ...done, ...outcome } });
  }
  /** Sends the store's reply to the current save. `refused` means a permanent refusal, and `lost` means no reply. */
  reply(outcome: 'saved' | 'refused' | 'lost'): void {
    const writeSeq = this.#saving;
    if (writeSeq === undefined) return;
    this.#saving = undefined;
    const reply = outcome === 'saved' ? { outcome, term: 1, stale: [] } : undefined;
    const refusal = outcome === 'refused' ? { code: 'INTERNAL', message: 'refused' } : undefined;
    this.handle({ kind: 'saved', writeSeq, reply, refusal });
  }
  /** Confirms the current save and all saves that follow it. */
  saveAll(): void {
    for (let i = 0; this.#saving !== undefined && i < 1_000; i += 1) this.reply('saved');
  }
  /** Returns the jobs that are missing in the queue although they have work, and the jobs that are in the queue although they have none. */
  findMisplacedJobs(): string[] {
    const {
      jobs,
      ready,
      backlog: { held },
      dirtyJobs: { changed },
    } = this.state.assigner;
    return [...jobs.keys()].flatMap((id) =>
      changed.has(id) || (ready.has(id) || held.has(id)) === hasWork(jobs.get(id)!, this.now) ? [] : [id as string],
    );
  }
}

type Action = (scheduler: CheckedScheduler) => void;
const node = fc.constantFrom(...nodes);
const small = fc.nat(40);
const action: fc.Arbitrary<Action> = fc.oneof(
  fc.tuple(node, fc.integer({ min: 1, max: 64 }), fc.boolean()).map(([n, slots, holds]) => (s: CheckedScheduler) => {
    s.heartbeat(n, slots, holds);
  }),
  fc.tuple(fc.nat(3), small, fc.constantFrom('main' as const, 'reduce' as const, 'map' as const)).map(
    ([jobs, items, step]) =>
      (s: CheckedScheduler) =>
        s.create(jobs, items, step),
  ),
  fc.tuple(small, node).map(
    ([parts, n]) =>
      (s: CheckedScheduler) =>
        s.load(parts + 1, [n]),
  ),
  fc.tuple(node, fc.string({ unit: 'binary', maxLength: 1_000 })).map(([n, reason]) => (s: CheckedScheduler) => {
    s.finish(n, reason);
  }),
  node.map((n) => (s: CheckedScheduler) => s.handle({ kind: 'nodeLost', node: n, reason: 'dead' })),
  fc
    .constantFrom('saved' as const, 'saved' as const, 'refused' as const, 'lost' as const)
    .map((outcome) => (s: CheckedScheduler) => s.reply(outcome)),
  fc.nat(3_000).map((ms) => (s: CheckedScheduler) => {
    s.now += ms;
    s.handle({ kind: 'tick' });
  }),
);

describe('every request of the scheduler matches its contract', () => {
  it('in any state of the cluster, and the queue of ready jobs equals a search through all jobs', () =>
    fc.assert(
      fc.property(fc.array(action, { maxLength: 60 }), (actions) => {
        const scheduler = new CheckedScheduler();
        for (const perform of actions) perform(scheduler);
        scheduler.saveAll();
        scheduler.handle({ kind: 'tick' });
        scheduler.saveAll();
        expect(scheduler.findMisplacedJobs()).toEqual([]);
      }),
      { numRuns: 150 },
    ));

  it('when 19 of 20 nodes are lost during one save, with more attempts than one request can end', () => {
    const scheduler = new CheckedScheduler();
    for (const n of nodes) scheduler.heartbeat(n, 64, false);
    scheduler.load(12_000, nodes.slice(1));
    scheduler.create(1, 10, 'map');
    for (const n of nodes.slice(1)) scheduler.handle({ kind: 'nodeLost', node: n, reason: '\u0000'.repeat(200) });
    scheduler.saveAll();
    expect(scheduler.state.assigner.outbox.ending).toEqual([]);
  });

  it('when a node reports more unknown attempts than one request can stop', () => {
    const scheduler = new CheckedScheduler();
    scheduler.state.assigner.jobs.allLoaded = true;
    for (let i = 0; i < 3; i += 1) scheduler.heartbeat(nodes[0]!, 1, false, 12_000);
  });

  it('when thousands of jobs each need their first part', () => {
    const scheduler = new CheckedScheduler();
    scheduler.create(1, 10, 'map');
    scheduler.heartbeat(nodes[0]!, 1, false);
    scheduler.create(12_000, 0, 'main');
    scheduler.saveAll();
    expect(scheduler.findMisplacedJobs()).toEqual([]);
    const jobs = [...scheduler.state.assigner.jobs.values()];
    expect(jobs.filter(({ parts }) => parts.size > 0)).toHaveLength(12_001);
  });
});
