import {
  attemptFinished,
  coordinator,
  currentTerm,
  executorHeartbeat,
  jobEnded,
  jobChanged,
  listMembers,
  memberDead,
  memberLeft,
  nodeAdmitted,
  rollCall,
  splitterHeartbeat,
  type BodyOf,
  type ExecutorHeartbeat,
  type MemberReport,
  hostReported,
} from '@das/contracts';
import { assertNever, type Cancel, type NodeId, type Clock } from '@das/kernel';
import {
  type AssignerConfig,
  type Leadership,
  type LeadershipEffect,
  SchedulerExtension,
  defaultAssignerConfig,
  onCoordinator,
  resignTerm,
  createLeadership,
  pollMs,
  onTermEnded,
  onTermRead,
  splitterHeartbeatMs,
  tickMs,
  toJobChangedEvent,
  toJobEndedEvent,
  toNodeLostEvent,
} from '@das/scheduler';
import { BUS, CLOCK, EVENT_LOG, LOGGER, type Logger, NEW_ID, NODE_ID } from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown, Optional } from '@nestjs/common';
import { type EventLog, type ServiceBus, listen, requestPages } from '@das/messaging';
import { MetricsService } from '../shared/metrics.service.js';
import { readNodeRows } from '../cluster/node-views.js';
import { HeartbeatGate } from './heartbeat-gate.js';
import { LeaderSettings } from './leader.config.js';
import { SchedulerShell } from './scheduler-shell.js';

const progressMs = 500;
const membersMs = 2_000;
const rollCallMs = 5_000;

/**
 * Runs a {@link SchedulerShell} while this node is the leader. Each term has a new scheduler. Stops the scheduler when another node leads, the
 * term has ended, or the leader's lease has expired. Subscribes to the messages for the scheduler only during a term.
 */
@Injectable()
export class LeaderService implements OnApplicationBootstrap, OnApplicationShutdown {
  #leadership: Leadership;
  #scheduler: SchedulerShell | undefined;
  readonly #config: AssignerConfig;
  readonly #cancels: Cancel[] = [];
  #termCancels: Cancel[] = [];

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(EVENT_LOG) private readonly events: EventLog,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(NEW_ID) createId: () => string,
    settings: LeaderSettings,
    private readonly metrics: MetricsService,
    @Optional() private readonly extension?: SchedulerExtension,
  ) {
    this.#leadership = createLeadership(node, createId());
    this.#config = { ...defaultAssignerConfig, lostMs: settings.DAS_HEARTBEAT_TIMEOUT_MS };
  }

  async onApplicationBootstrap(): Promise<void> {
    const { bus, clock } = this;
    this.#cancels.push(
      await bus.subscribe(memberDead, (seen) => this.#onMemberGone(seen)),
      await bus.subscribe(memberLeft, (seen) => this.#onMemberGone(seen)),
      await bus.subscribe(coordinator, (message) => this.#onCoordinatorMessage(message)),
      bus.onConnection((up) => this.#scheduler?.handle({ kind: 'connection', up })),
      clock.callEvery(splitterHeartbeatMs, () => this.#publishHeartbeat()),
    );
    this.#publishHeartbeat();
  }

  onApplicationShutdown(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#follow(resignTerm(this.#leadership));
  }

  /**
   * When the membership service of this node announces the loss of a node, reports the loss to the scheduler. Otherwise the scheduler would
   * detect the loss only later, when heartbeats are missing.
   */
  #onMemberGone({ reportedBy, member }: MemberReport): void {
    if (reportedBy === this.node) this.#scheduler?.handle(toNodeLostEvent(member));
  }

  #onCoordinatorMessage(message: BodyOf<typeof coordinator>): void {
    this.#follow(onCoordinator(this.#leadership, message, this.clock.monotonic()));
  }

  #follow({ state, effects }: { state: Leadership; effects: readonly LeadershipEffect[] }): void {
    this.#leadership = state;
    for (const effect of effects) this.#perform(effect);
  }

  #perform(effect: LeadershipEffect): void {
    switch (effect.kind) {
      case 'askTerm':
        return void this.#askTerm(effect);
      case 'trust':
        return this.#scheduler?.handle({ kind: 'trustExtended', until: effect.until });
      case 'enter':
        return this.#enter(effect.term, effect.trustedUntil);
      case 'leave':
        return this.#leave();
      default:
        return assertNever(effect);
    }
  }

  async #askTerm(asked: Extract<LeadershipEffect, { kind: 'askTerm' }>): Promise<void> {
    const { body } = await this.bus.request(currentTerm, {}).catch(() => ({ body: undefined }));
    if (body !== undefined) this.#leadership = onTermRead(this.#leadership, asked, body.term);
  }

  #enter(term: number, trustedUntil: number): void {
    const { node, clock, bus, events, log, metrics, extension } = this;
    const context = { node, clock, bus, events, log, metrics, extension };
    const scheduler = new SchedulerShell(context, term, this.#config, trustedUntil, (current) => {
      this.log.warn({ term, current }, 'leader: this term has ended');
      this.#follow(onTermEnded(this.#leadership, term));
    });
    this.#scheduler = scheduler;
    this.log.info({ term }, 'leader: became leader');
    this.#termCancels = this.#feed(scheduler);
    scheduler.handle({ kind: 'poll' });
    scheduler.handle({ kind: 'wakeDue' });
    void this.#reportDepartedNodes(scheduler);
  }

  /** Starts the subscriptions and timers of a term. The broker gets the subscriptions before the roll call, so no reply is missed. */
  #feed(scheduler: SchedulerShell): Cancel[] {
    const { bus, clock } = this;
    const callRoll = (): void => bus.publish(rollCall, { term: scheduler.term });
    const deliver = (heartbeat: ExecutorHeartbeat): void => scheduler.handle({ kind: 'heartbeat', heartbeat });
    const gate = new HeartbeatGate(clock, () => readNodeRows(bus), deliver);
    const cancels = [
      listen(bus, attemptFinished, (finished) => scheduler.handle({ kind: 'attemptFinished', finished })),
      // A cluster without an authority has no roles and no list.
      listen(bus, executorHeartbeat, bus.role === undefined ? deliver : (heartbeat) => gate.receive(heartbeat)),
      listen(bus, nodeAdmitted, ({ node, isReserved }) => {
        gate.forget(node);
        if (isReserved) scheduler.handle({ kind: 'nodeReserved', node });
      }),
      listen(bus, hostReported, (report) => scheduler.handle({ kind: 'hostReported', ...report })),
      listen(bus, jobChanged, (changed) => scheduler.handle(toJobChangedEvent(changed))),
      listen(bus, jobEnded, (ended) => scheduler.handle(toJobEndedEvent(ended))),
      clock.callEvery(tickMs, () => scheduler.handle({ kind: 'tick', at: clock.monotonic() })),
      clock.callEvery(progressMs, () => scheduler.publishProgress()),
      clock.callEvery(pollMs, () => scheduler.handle({ kind: 'poll' })),
      clock.callEvery(pollMs, () => scheduler.handle({ kind: 'wakeDue' })),
      clock.callEvery(rollCallMs, callRoll),
    ];
    callRoll();
    return cancels;
  }

  /**
   * Reports nodes that were lost before this scheduler started, because the membership service does not announce them again. If the
   * membership service does not reply, the scheduler detects lost nodes later, when their heartbeats are missing.
   * The reply can be outdated, so recent heartbeats outweigh it.
   */
  async #reportDepartedNodes(scheduler: SchedulerShell): Promise<void> {
    const asked = requestPages(this.bus, listMembers, { node: this.node, timeoutMs: membersMs });
    const pages = await asked.catch(() => []);
    for (const member of pages.flatMap(({ members }) => members))
      if (member.state === 'dead' || member.state === 'left') scheduler.handle(toNodeLostEvent(member, true));
  }

  #leave(): void {
    if (this.#scheduler === undefined) return;
    for (const cancel of this.#termCancels.splice(0)) cancel();
    this.log.info({ term: this.#scheduler.term }, 'leader: stopped leading');
    this.#scheduler.handle({ kind: 'closed' });
    this.#scheduler = undefined;
  }

  #publishHeartbeat(): void {
    this.bus.publish(splitterHeartbeat, { epoch: this.#leadership.epoch });
  }
}
