import process from 'node:process';
import { type BodyOf, type Place, stopGraceMs, type workersExpected } from '@das/contracts';
import { countFreeSlots, heartbeatMs } from '@das/executor-core';
import { type Cancel, type Clock, type JobId, withTimeout } from '@das/kernel';
import { CLOCK, DESCRIBE_NODE, LOGGER, type Logger, type ServiceContext } from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { ExecutorShell } from '../attempts/executor-shell.js';
import { JobRetentionService } from '../attempts/job-retention.service.js';
import { ExecutorSettings } from '../config.js';
import { describeStartFailures, needsRestart } from '../workers/start-watch.js';
import { WorkersService } from '../workers/workers.service.js';
import { HeartbeatsService } from './heartbeats.service.js';
import { NodeRecord } from './node-record.js';
import { RetirementWatch } from './supervisor-link.js';

const exitFailed = 1;
/** Time in which the parts of a node that stops commit, after their items have ended (ms). Output that is not sent by then goes to disk. */
const commitMs = 3_000;

/** Decides whether this node takes work: it announces the node, drains it, and returns its attempts when it stops. */
@Injectable()
export class NodeService implements OnApplicationBootstrap {
  #cancelTimer: Cancel | undefined;
  #hasStarted = false;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(DESCRIBE_NODE) private readonly describe: ServiceContext['describe'],
    private readonly settings: ExecutorSettings,
    private readonly shell: ExecutorShell,
    private readonly retention: JobRetentionService,
    private readonly workers: WorkersService,
    private readonly heartbeats: HeartbeatsService,
    private readonly record: NodeRecord,
    private readonly retirement: RetirementWatch,
  ) {}

  /** Nest calls this when all modules have started, so the leader learns of the node only when it can run attempts. */
  onApplicationBootstrap(): void {
    const { settings } = this;
    this.#hasStarted = true;
    this.heartbeats.send();
    this.describe({ slots: settings.DAS_SLOTS, id: this.record.identity.id });
    this.#cancelTimer = this.clock.callEvery(heartbeatMs, () => this.#beat());
    // The workers die of the same signal, before the services are closed.
    if (settings.DAS_STOP_SIGNAL === 'all') process.once('SIGTERM', () => void this.#returnAll());
  }

  #beat(): void {
    const { shell } = this;
    this.retirement.check(shell.state);
    if (this.retirement.isDraining && !shell.state.draining) shell.beginShutdown();
    this.heartbeats.send();
    this.#exitIfBroken();
    // The timers of a shared worker would continue for minutes, although the operator sees no running item.
    if (this.isDrained) this.workers.pools.stopIdle();
    shell.forgetIdleJobs();
  }

  async #returnAll(): Promise<void> {
    this.shell.beginShutdown();
    this.heartbeats.send();
    await Promise.all([
      withTimeout(this.clock, commitMs, this.shell.attempts.finishAllEarly(), () => undefined),
      this.shell.attempts.giveAllBack('the node stops', ({ kind }) => kind !== 'map'),
    ]);
    await this.shell.attempts.giveAllBack('the node stops');
  }

  /** Returns the reasons why this executor is not ready. */
  checkReadiness(): string[] {
    const reason = describeStartFailures(this.workers.pools.startFailures);
    return reason === undefined ? [] : [reason];
  }

  /** Exits without an orderly stop, so that the node counts as unavailable if it cannot start again. */
  #exitIfBroken(): void {
    const { startFailures } = this.workers.pools;
    if (startFailures === undefined) return;
    const hasRunningItems = this.shell.attempts.list().some(({ runningMs }) => runningMs > 0);
    if (!needsRestart(startFailures, hasRunningItems)) return;
    this.log.error({ err: startFailures.error }, 'no worker has started for a minute; the node exits to be restarted');
    process.exit(exitFailed);
  }

  /** Starts fresh workers for a job that has no parts yet, unless this node takes no work. */
  prewarmWorkers({ language, network }: BodyOf<typeof workersExpected>): void {
    if (this.settings.DAS_SLOTS > 0 && !this.isDrained) this.workers.pools.prewarm(language, network);
  }

  /**
   * Drains the node or resumes it. Sends a heartbeat before it returns the queued attempts. Otherwise the leader could assign these
   * attempts to this node again.
   */
  setDrained(drained: boolean): void {
    if (this.record.identity.drained !== drained) {
      this.record.setDrained(drained);
      this.log.info({ drained }, drained ? 'the node was drained and gets no new work' : 'the node gets work again');
    }
    this.heartbeats.send();
    if (drained) this.shell.returnQueued();
  }

  get isDrained(): boolean {
    return this.record.identity.drained === true;
  }

  /**
   * Returns the number of free slots. Returns 0 for a drained node, although commands that run once and name this node can still use its
   * slots.
   */
  countFreeSlots(warmFor?: JobId, place?: Place): number {
    const isCold = warmFor !== undefined && !this.retention.isWarmFor(warmFor);
    return this.isDrained || isCold ? 0 : countFreeSlots(this.shell.state, place);
  }

  /** Lets the running items finish for a short time, and returns the other attempts to the leader. Does nothing after a failed start. */
  async stop(): Promise<void> {
    if (!this.#hasStarted) return;
    const { shell } = this;
    this.#cancelTimer?.();
    shell.beginShutdown();
    this.heartbeats.send();
    await Promise.all([
      withTimeout(this.clock, stopGraceMs + commitMs, shell.attempts.finishAllEarly(stopGraceMs), () => undefined),
      withTimeout(this.clock, stopGraceMs, shell.attempts.waitUntilIdle(), () => undefined),
    ]);
    await shell.attempts.giveAllBack('the node stops');
    this.heartbeats.send();
  }
}
