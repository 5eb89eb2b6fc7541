import {
  type BodyOf,
  type JobSpec,
  type ReplyOf,
  type RequestOf,
  type assignParts,
  type stopAttempts,
  jobEnded,
} from '@das/contracts';
import {
  type ExecutorEffect,
  type ExecutorEvent,
  type ExecutorState,
  type Verdict,
  createExecutor,
  mustRefuseByReport,
  step,
  toJobEndedEvent,
} from '@das/executor-core';
import type { Cancel, JobId, NodeId } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';
import { BUS, LOGGER, type Logger, NODE_ID } from '@das/platform';
import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { Outbox } from '../output/outbox.js';
import { OutputBudget } from '../output/output.js';
import { AttemptServices } from './attempt-services.js';
import { JobRetentionService } from './job-retention.service.js';
import { TermGuard } from './term-guard.js';
import { OpenAttempts } from './open-attempts.js';

/** Passes events to the executor's state machine one at a time, and performs the effects that the state machine returns. */
@Injectable()
export class ExecutorShell implements OnModuleInit {
  #state: ExecutorState | undefined;
  readonly attempts: OpenAttempts;
  /** The subscriptions to the ends of the jobs that have attempts or workers on this node. */
  readonly #jobs = new Map<JobId, Cancel>();

  constructor(
    @Inject(NODE_ID) node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) log: Logger,
    private readonly services: AttemptServices,
    private readonly retention: JobRetentionService,
    private readonly terms: TermGuard,
    private readonly outbox: Outbox,
    private readonly budget: OutputBudget,
  ) {
    const machine = { getState: () => this.state, handle: (event: ExecutorEvent) => void this.#handle(event) };
    this.attempts = new OpenAttempts({ node, bus, log }, services, outbox, machine);
  }

  /** The attempts whose output has survived a restart are open again, so that the first heartbeat lists them and they do not run twice. */
  async onModuleInit(): Promise<void> {
    const restored = await this.outbox.open();
    const { slots, pools } = this.services.workers;
    this.#state = createExecutor(slots, this.terms.read(), pools.gpus);
    for (const { job } of restored) this.#watchJob(job);
    this.#handle({ kind: 'restored', assignments: restored });
    this.outbox.start({
      onHandedOver: (key) => this.attempts.handOver(key),
      onEnded: (key, assignment, kind, report) => this.attempts.end(key, assignment, kind, report),
    });
    this.budget.watch((full) => this.#handle({ kind: 'bufferChanged', full }));
  }

  get state(): ExecutorState {
    if (this.#state === undefined) throw new Error('the executor has not started');
    return this.#state;
  }

  assign({ leaderRef, spec, assignments }: RequestOf<typeof assignParts>): ReplyOf<typeof assignParts> {
    if (assignments.some(({ place }) => place === undefined)) this.#watchJob(spec.job);
    const outcome = this.#handle({ kind: 'assigned', term: leaderRef.term, assignments }, spec);
    const { highestTerm } = this.state;
    if (!mustRefuseByReport(outcome, spec)) return { outcome, highestTerm };
    for (const assignment of assignments) this.attempts.refuseNew(assignment, spec);
    return { outcome: 'accepted', highestTerm };
  }

  stopAttempts({ leaderRef, ...request }: RequestOf<typeof stopAttempts>): ReplyOf<typeof stopAttempts> {
    const verdict = this.#handle({ kind: 'stopRequested', term: leaderRef.term, ...request });
    return { outcome: verdict === 'staleTerm' ? 'staleTerm' : 'stopped', highestTerm: this.state.highestTerm };
  }

  /**
   * Cancels the subscriptions for jobs that have no attempt, no worker and no files here. Jobs in places get theirs only now, because most
   * of them end sooner.
   */
  forgetIdleJobs(): void {
    const active = new Set(this.state.attempts.listJobs());
    for (const job of active) this.#watchJob(job);
    for (const [job, cancel] of this.#jobs) {
      if (active.has(job) || !this.retention.releaseIfUnused(job)) continue;
      this.#jobs.delete(job);
      cancel();
    }
  }

  #watchJob(key: JobId): void {
    if (this.#jobs.has(key)) return;
    this.#jobs.set(
      key,
      listen(this.bus, jobEnded, (ended) => this.#endJob(ended), { key }),
    );
  }

  #endJob(ended: BodyOf<typeof jobEnded>): void {
    this.#handle(toJobEndedEvent(ended));
    this.retention.releaseEnded(ended);
  }

  /** Rejects new attempts, and returns the queued attempts to the leader. With `lends`, nested jobs still get the slots of their items. */
  beginShutdown(lends = false): void {
    this.#handle({ kind: 'draining', lends });
  }

  /** Returns the queued attempts to the leader. The running attempts continue. */
  returnQueued(): void {
    this.#handle({ kind: 'drained' });
  }

  #handle(event: ExecutorEvent, spec?: JobSpec): Verdict {
    const { effects, verdict } = step(this.state, event);
    for (const effect of effects) this.#perform(effect, spec);
    if (verdict === 'staleTerm') this.#readTerm();
    return verdict;
  }

  #perform(effect: ExecutorEffect, spec: JobSpec | undefined): void {
    switch (effect.kind) {
      case 'prepare':
        return this.attempts.prepare(effect.attempt, spec);
      case 'start':
        return this.attempts.start(effect.attempt);
      case 'stop':
        return this.attempts.stop(effect.attempt);
      case 'finishEarly':
        return this.attempts.finishEarly(effect.attempt, effect.graceMs);
      case 'limitWait':
        return this.attempts.limitWait(effect.attempt);
      case 'takeBack':
        return this.attempts.takeBack(effect.attempt);
      case 'refuse':
        return this.attempts.refuse(effect.attempt);
      case 'continue':
        return this.attempts.continue(effect.divided, effect.attempt);
      case 'repeatReport':
        return this.attempts.repeatReport(effect.key);
      case 'saveTerm':
        return this.terms.keep(effect.term);
    }
  }

  #readTerm(): void {
    const { highestTerm } = this.state;
    this.terms.ask((term) => void this.#handle({ kind: 'termRead', term, highestTerm }));
  }
}
