import { type BodyOf, type coordinator, Fault } from '@das/contracts';
import {
  type Leadership,
  type LeadershipEffect,
  type SchedulerEvent,
  type SchedulerState,
  ReviewTimer,
  defaultAssignerConfig,
  resignTerm,
  createLeadership,
  createScheduler,
  pollMs,
  collectProgress,
  onTermEnded,
  onTermRead,
  splitterHeartbeatMs,
  tickMs,
} from '@das/scheduler';
import { assertNever, toEpochMs } from '@das/kernel';
import { workspaceScheduler } from '@das/workspace-scheduler';
import { listInconsistencies } from '@das/workspace-scheduler/testing';
import type { Environment } from './environment.js';
import type { Process } from './machine.js';
import { SchedulerRunner } from './scheduler-runner.js';

/**
 * The scheduler of one simulated job-splitter. The leadership and the scheduler are state machines that return effects, such as requests to
 * the store. This class performs the effects, as the real job-splitter does.
 */
export class Splitter {
  #leadership: Leadership;
  readonly #performer: SchedulerRunner;
  readonly #reviews = new ReviewTimer(
    (ms, fire) => this.process.runAfter(ms, fire),
    () => this.handle({ kind: 'tick' }),
  );
  scheduler: SchedulerState | undefined;

  constructor(
    private readonly cluster: Environment,
    readonly process: Process,
    readonly epoch: string,
  ) {
    this.#leadership = createLeadership(process.name, epoch);
    const step = (scheduler: SchedulerState, event: SchedulerEvent): void => this.#step(scheduler, event);
    const endTerm = (term: number): void => this.#applyLeadership(onTermEnded(this.#leadership, term));
    this.#performer = new SchedulerRunner(cluster, process, step, endTerm);
  }

  start(): void {
    const { process } = this;
    const sendHeartbeat = (): void => this.cluster.sendSplitterHeartbeat(process.machine, this.epoch);
    sendHeartbeat();
    process.runEvery(splitterHeartbeatMs, sendHeartbeat);
    process.runEvery(tickMs, () => this.#tick());
    process.runEvery(pollMs, () => this.handle({ kind: 'poll' }));
    process.runEvery(pollMs, () => this.handle({ kind: 'wakeDue' }));
  }

  stop(): void {
    this.#applyLeadership(resignTerm(this.#leadership));
  }

  handle(event: SchedulerEvent): void {
    this.#step(this.scheduler, event);
  }
  handleCoordinator(message: BodyOf<typeof coordinator>): void {
    this.#applyLeadership(this.cluster.coordinatorStep(this.#leadership, message, this.process.readClock()));
  }

  #tick(): void {
    if (this.scheduler === undefined) return;
    collectProgress(this.scheduler.assigner, toEpochMs(0), this.process.readClock());
    this.handle({ kind: 'tick', at: this.process.readClock() });
  }

  #applyLeadership({ state, effects }: { state: Leadership; effects: readonly LeadershipEffect[] }): void {
    this.#leadership = state;
    for (const effect of effects) this.#performLeadership(effect);
  }

  #performLeadership(effect: LeadershipEffect): void {
    switch (effect.kind) {
      case 'askTerm':
        return this.#readTerm(effect);
      case 'trust':
        return this.handle({ kind: 'trustExtended', until: effect.until });
      case 'enter':
        return this.#startScheduler(effect.term, effect.trustedUntil);
      case 'leave':
        this.handle({ kind: 'closed' });
        this.cluster.say(() => `${this.process.name}: stopped the scheduler of term ${this.scheduler?.term}`);
        this.scheduler = undefined;
        return;
      default:
        return assertNever(effect);
    }
  }

  #readTerm(request: Extract<LeadershipEffect, { kind: 'askTerm' }>): void {
    this.cluster.store.ask(this.process, 'currentTerm', {}, {}, (outcome) => {
      if (outcome === undefined || outcome instanceof Fault) return;
      this.#leadership = onTermRead(this.#leadership, request, outcome.reply.term);
    });
  }

  #startScheduler(term: number, trustedUntil: number): void {
    const { process } = this;
    this.cluster.checker.checkLeader(process.name, term);
    this.cluster.say(() => `${process.name}: starts the scheduler of term ${term}`);
    this.scheduler = createScheduler(
      term,
      process.name,
      defaultAssignerConfig,
      trustedUntil,
      process.readClock(),
      workspaceScheduler,
    );
    this.cluster.sendRollCall(process, term);
    this.handle({ kind: 'poll' });
  }

  #step(scheduler: SchedulerState | undefined, event: SchedulerEvent): void {
    if (scheduler === undefined) return;
    const lostBefore = new Set(scheduler.assigner.detector.lost.keys());
    const effects = this.cluster.schedulerStep(scheduler, event, this.process.readClock());
    for (const [node, { reason }] of scheduler.assigner.detector.lost)
      if (!lostBefore.has(node)) this.cluster.watch.checkLoss(this.process.machine, reason, event.kind === 'saved');
    scheduler.assigner.incidents.length = 0;
    if (this.cluster.options.large === undefined)
      for (const text of listInconsistencies(scheduler.assigner))
        this.cluster.checker.fail('derived values are correct', text);
    this.cluster.onSchedulerEffects(this.process, event, effects);
    for (const effect of effects) this.#performer.perform(scheduler, effect);
    this.#reviews.update(scheduler, this.process.readClock());
  }
}
