import type { Assignment, JobRecord, JobSpec } from '@das/contracts';
import { createExecutor, step as executorStep } from '@das/executor-core';
import {
  type SchedulerEffect,
  type SchedulerEvent,
  type SchedulerState,
  defaultAssignerConfig,
  onCoordinator,
  createLeadership,
  stepScheduler,
  createScheduler,
} from '@das/scheduler';
import { type PartId, createRng, parseNodeId } from '@das/kernel';
import type { Mutation } from '../cluster/mutation.js';
import { drawSandboxJob } from '../workload.js';

/**
 * Runs a fixed sequence of events that random runs rarely reach. Each sequence tests one safety rule of the product. It throws an error if
 * `mutation` disables this rule, and does not throw otherwise.
 */
export type DirectedScenario = (mutation: Mutation) => void;

export const expectThat = (holds: boolean, text: string): void => {
  if (!holds) throw new Error(text);
};
const node = parseNodeId('n1');

/** Returns a job over ten integers. */
export function createSpec(change: Partial<JobSpec> = {}): JobSpec {
  const { spec } = drawSandboxJob(createRng(1), 'j1', node, 0);
  const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };
  const options = { retries: 2, tolerate: 0, priority: 100, buckets: 4, itemsPerPart: 5 };
  return { ...spec, functions, options, input: { kind: 'range', from: 0, to: 10 }, ...change };
}
const record = (change: Partial<JobRecord> = {}): JobRecord => ({
  spec: createSpec(),
  state: 'running',
  generation: 1,
  sealed: true,
  items: 10,
  cut: 0,
  createdAt: 0,
  ...change,
});
const counts = { committed: 0, failed: 0, open: 0 };

/** A scheduler whose events come from the test. */
class SchedulerHarness {
  readonly scheduler: SchedulerState = createScheduler(3, node, defaultAssignerConfig, Number.POSITIVE_INFINITY, 0);
  readonly #step;

  constructor(mutation: Mutation) {
    this.#step = mutation.wrapScheduler?.(stepScheduler) ?? stepScheduler;
  }
  do(event: SchedulerEvent, now = 0): SchedulerEffect[] {
    return this.#step(this.scheduler, event, now);
  }
  addJob(change: Partial<JobRecord> = {}): SchedulerEffect[] {
    return this.do({ kind: 'jobCreated', record: record(change) });
  }
  /** Sends a heartbeat. With `listsAttempts` it lists all assigned attempts. */
  sendHeartbeat(now = 0, listsAttempts = false): SchedulerEffect[] {
    const live = [...(this.scheduler.assigner.nodes.get(node)?.live.values() ?? [])];
    const attempts = listsAttempts
      ? live.map(({ ref }) => ({ ...ref, phase: 'running' as const, items: 0, runningMs: 0 }))
      : [];
    const heartbeat = { node, epoch: 'e', slots: 2, draining: false, attempts, rssBytes: 0, workers: 2 };
    return this.do({ kind: 'heartbeat', heartbeat }, now);
  }
  /** Adds a job and a node, so that a save starts. Returns the number of this save. */
  startSave(): number {
    this.addJob();
    const save = this.sendHeartbeat().find((effect) => effect.kind === 'save');
    return save?.request.leaderRef.writeSeq ?? 0;
  }
  confirmSave(writeSeq: number, now = 0): SchedulerEffect[] {
    return this.do({ kind: 'saved', writeSeq, reply: { outcome: 'saved', term: 3, stale: [] } }, now);
  }
}
const has = (effects: readonly SchedulerEffect[], kind: SchedulerEffect['kind']): boolean =>
  effects.some((effect) => effect.kind === kind);

export const saveIsNotAnswered: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  const effects = harness.do({ kind: 'saved', writeSeq: harness.startSave(), reply: undefined });
  expectThat(!has(effects, 'send') && has(effects, 'wait'), 'an assignment was sent although its save may have failed');
};

export const assignDuringReload: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  harness.confirmSave(harness.startSave());
  harness.do({ kind: 'jobsStale', jobs: [createSpec().job] });
  expectThat(
    !has(harness.sendHeartbeat(2_000), 'send'),
    'an assignment of a job was sent while the job was being reloaded',
  );
};

export const heartbeatsDuringSave: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  const writeSeq = harness.startSave();
  for (const now of [1_600, 2_600, 3_600]) harness.sendHeartbeat(now);
  const sends = harness.confirmSave(writeSeq, 4_000).filter((effect) => effect.kind === 'send');
  const sent = sends.flatMap(({ request }) => request.assignments);
  expectThat(
    sent.length === 2,
    `${sent.length} assignments are sent instead of 2, although no heartbeat could list them yet`,
  );
};

export const answerOfAnEarlierLife: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  harness.do({ kind: 'poll' });
  harness.do({ kind: 'eventFailed' });
  harness.do({ kind: 'waited', epoch: 1 });
  const effects = harness.do({ kind: 'jobsRead', epoch: 0, jobs: [{ record: record(), counts }] });
  expectThat(effects.length === 0, 'a job that was read before a reset was added after it');
};

export const termIsOver: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  const reply = { outcome: 'staleTerm' as const, term: 4, stale: [] };
  expectThat(
    has(harness.do({ kind: 'saved', writeSeq: harness.startSave(), reply }), 'termEnded'),
    'the scheduler continues after the end of its term',
  );
};

export const leaderIsDisconnected: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  harness.confirmSave(harness.startSave());
  for (let now = 500; now <= 3_500; now += 500) harness.sendHeartbeat(now, true);
  harness.do({ kind: 'connection', up: false }, 3_600);
  for (let now = 4_000; now <= 9_000; now += 500) {
    const effects = harness.do({ kind: 'tick' }, now);
    const hasEndedAttempts = effects.some((effect) => effect.kind === 'save' && effect.request.ended.length > 0);
    expectThat(!hasEndedAttempts, 'a disconnected leader considers a node lost');
  }
};

export const notificationIsLost: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  harness.do({ kind: 'poll' });
  harness.do({ kind: 'jobsRead', epoch: 0, jobs: [] });
  expectThat(has(harness.do({ kind: 'poll' }), 'readJobs'), 'a change whose notification was lost is never found');
};

export const advanceIsNotAnswered: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  const advance = harness.addJob({ items: 0 }).find((effect) => effect.kind === 'advance');
  if (advance === undefined) throw new Error('an empty job does not advance');
  const effects = harness.do({
    kind: 'advanceReplied',
    epoch: advance.epoch,
    request: advance.request,
    reply: undefined,
  });
  expectThat(has(effects, 'readJob'), 'a job is not read again after an advance without a reply');
};

export const finishInEarlierGeneration: DirectedScenario = (mutation) => {
  const harness = new SchedulerHarness(mutation);
  harness.addJob({ generation: 2 });
  const save = harness.sendHeartbeat().find((effect) => effect.kind === 'save');
  const [attempt] = save?.request.attempts ?? [];
  if (save === undefined || attempt === undefined) throw new Error('expected an assignment');
  harness.confirmSave(save.request.leaderRef.writeSeq);
  const report = {
    kind: 'map' as const,
    node,
    outcome: 'committed' as const,
    items: 5,
    busyMs: 1,
    children: [],
    failed: [],
  };
  const finished = { attempt: { ...attempt, generation: 1 }, ...report };
  harness.do({ kind: 'attemptFinished', finished });
  const parts = harness.scheduler.assigner.jobs.get(attempt.job)?.parts;
  expectThat(parts?.has(attempt.part) === true, 'a part counts as done because another generation committed it');
};

export const termOfAnEarlierInstance: DirectedScenario = (mutation) => {
  const step = mutation.wrapCoordinator?.(onCoordinator) ?? onCoordinator;
  const message = { leader: node, term: 2, resigned: false, trustMs: 3_000, epoch: 'before' };
  const { effects } = step(createLeadership(node, 'now'), message, 0);
  expectThat(effects.length === 0, 'a process uses the term of the previous process');
};

const assignment: Assignment = {
  job: createSpec().job,
  generation: 1,
  part: 'map:0-5' as PartId,
  attempt: 1,
  kind: 'map',
  from: 0,
  to: 5,
  tries: 0,
};
const createAssignedEvent = (term: number) => ({ kind: 'assigned' as const, term, assignments: [assignment] });

export const lowerTermAfterARestart: DirectedScenario = (mutation) => {
  const step = mutation.wrapExecutor?.(executorStep) ?? executorStep;
  const savedTerm = mutation.replaceKeptTerm?.(5) ?? 5;
  expectThat(
    step(createExecutor(2, savedTerm), createAssignedEvent(4)).verdict === 'staleTerm',
    'a request of a lower term is accepted',
  );
};

export const endIsAskedAgain: DirectedScenario = (mutation) => {
  const step = mutation.wrapExecutor?.(executorStep) ?? executorStep;
  let { state } = step(createExecutor(2, 0), createAssignedEvent(1));
  const [key = ''] = state.attempts.keys();
  for (const kind of ['finished', 'committed'] as const) ({ state } = step(state, { kind, key }));
  const { effects } = step(state, createAssignedEvent(1));
  expectThat(
    effects.some(({ kind }) => kind === 'repeatReport'),
    'a lost report is never sent again',
  );
};

export const jobEnds: DirectedScenario = (mutation) => {
  const step = mutation.wrapExecutor?.(executorStep) ?? executorStep;
  const { state } = step(createExecutor(2, 0), createAssignedEvent(1));
  const { effects } = step(state, { kind: 'jobEnded', job: assignment.job });
  expectThat(
    effects.some(({ kind }) => kind === 'stop'),
    'an attempt continues after its job has ended',
  );
};
