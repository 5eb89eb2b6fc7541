import {
  type Announcement,
  Fault,
  type Operation,
  attemptFinished,
  coordinator,
  executorHeartbeat,
  jobEnded,
  jobsWaiting,
  listMembers,
  serviceLog,
} from '@das/contracts';
import { type Cancel, type Clock, type NodeId, withTimeout } from '@das/kernel';
import { type CallContext, type ServiceBus, listen, requestPages } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { Inject, Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { AlertMonitorService } from './alerts/alert-monitor.service.js';
import { TelemetryView } from './core/view.js';
import { ReporterService } from './reporter.service.js';
import { TelemetryService } from './telemetry.service.js';

/** Time without a reply of the best collector after which the next one is asked too (ms). */
const hedgeDelayMs = 300;

/**
 * Fills the {@link TelemetryView}: always with the messages of this node, and with the messages of all nodes while {@link Reporter} selects
 * this node as a collector. Other nodes pass questions about the cluster to a collector.
 */
@Injectable()
export class CollectorService implements OnModuleInit, OnApplicationShutdown {
  #own: Cancel[] = [];
  #others: Cancel[] | undefined;
  #expectsMembers = false;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly view: TelemetryView,
    private readonly telemetry: TelemetryService,
    private readonly alerts: AlertMonitorService,
    private readonly reporter: ReporterService,
  ) {}

  onModuleInit(): void {
    this.#own = this.#listenToNodes(this.bus.node);
    if (!this.reporter.isWorker)
      this.#own.push(
        listen(this.bus, jobsWaiting, ({ jobs, wantedSlots }) => {
          this.view.recordWantedSlots(wantedSlots, this.clock.monotonic());
          this.view.waiting.record(jobs, this.clock.monotonic());
        }),
      );
    if (this.reporter.isCollector) this.#others = this.#listenToCluster();
    this.reporter.onDecision(() => this.#update());
  }

  onApplicationShutdown(): void {
    for (const cancel of [...this.#own, ...(this.#others ?? [])]) cancel();
  }

  /**
   * Returns the reply of the collector that knows the most. `replyHere` creates the reply of this node. A collector never
   * passes on the request of another node, so outdated lists of collectors cause no loop.
   * @throws Fault SERVICE_UNAVAILABLE if no collector replies.
   */
  async ask<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    { from }: Pick<CallContext, 'from'>,
    replyHere: () => Reply,
  ): Promise<Reply> {
    if (from !== this.bus.node && this.reporter.isCollector) return replyHere();
    const addressed = { ...operation, subject: operation.near ?? operation.subject };
    const [askBest, ...others] = [
      ...this.reporter.listSeniors().map((node) => async () => {
        return (await this.bus.request(addressed, body, { node, once: true })).body;
      }),
      ...(this.reporter.isCollector ? [async () => replyHere()] : []),
    ];
    const asked = askBest?.() ?? Promise.reject(new Error('no collector is known'));
    return withTimeout(this.clock, hedgeDelayMs, asked, () => Promise.reject(new Error('the collector is slow')))
      .catch(() => Promise.any([asked, ...others.map((askOther) => askOther())]))
      .catch(() =>
        Promise.reject(new Fault('SERVICE_UNAVAILABLE', 'no telemetry service that collects heartbeats replies')),
      );
  }

  #update(): void {
    const { isCollector } = this.reporter;
    if (isCollector !== (this.#others !== undefined)) this.#switchDuty(isCollector);
    // A service that has just started is a collector too, and knows as little as a new one.
    if (isCollector && !this.#expectsMembers) void this.#expectMembers();
    this.#expectsMembers = isCollector;
  }

  #switchDuty(isCollector: boolean): void {
    for (const cancel of this.#others ?? []) cancel();
    this.#others = isCollector ? this.#listenToCluster() : undefined;
    this.view.forgetCluster();
  }

  /** The previous collectors may have failed together with other nodes. Without the list of members, these losses would cause no alert. */
  async #expectMembers(): Promise<void> {
    this.alerts.restoreUnavailable();
    const pages = await requestPages(this.bus, listMembers, { node: this.bus.node, once: true }).catch(() => []);
    for (const { node, state, slots } of pages.flatMap(({ members }) => members))
      if (state !== 'left' && slots !== undefined) this.view.activity.expect(node, this.clock.now());
  }

  #listenToCluster(): Cancel[] {
    const { bus, clock, view } = this;
    return [
      ...this.#listenToNodes(undefined),
      listen(bus, jobEnded, ({ state }) => view.recordJobEnd(state, clock.monotonic())),
      listen(bus, coordinator, ({ leader, term, resigned, reason }) => {
        view.recordLeader(term, resigned, clock.monotonic());
        if (resigned) view.activity.recordResignation(term, reason);
        else view.activity.recordLeader(leader, term, clock.now());
      }),
    ];
  }

  /** Without `from`, listens to all other nodes. */
  #listenToNodes(from: NodeId | undefined): Cancel[] {
    const { bus, clock, view } = this;
    const on = <Body>(announcement: Announcement<Body>, record: (body: Body) => void): Cancel =>
      from === undefined
        ? listen(bus, announcement, (body, context) => context.from !== bus.node && record(body))
        : listen(bus, announcement, record, { from });
    return [
      on(executorHeartbeat, (heartbeat) => view.recordHeartbeat(heartbeat, clock.monotonic(), clock.now())),
      on(attemptFinished, (finished) => view.recordFinished(finished, clock.monotonic())),
      on(serviceLog, (line) => this.telemetry.handleLog(line)),
    ];
  }
}
