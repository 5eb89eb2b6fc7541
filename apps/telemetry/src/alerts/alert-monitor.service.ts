import {
  type Alert,
  type AlertCode,
  type AlertEvent,
  type MissingServices,
  alertCodes,
  clusterEvents,
  countSetAsideJobs,
  listReportedItems,
  parsePolicy,
  readPolicies,
} from '@das/contracts';
import { type Cancel, type Clock, type NodeId, type JobId, toEpochMs } from '@das/kernel';
import type { EventLog, ServiceBus } from '@das/messaging';
import { BUS, CLOCK, EVENT_LOG, LOGGER, type Logger, NODE_ID } from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { AlertRegistry, type Problem } from '../core/alerts/alert-registry.js';
import { checkCodes, findCheckProblems } from '../core/alerts/cluster-checks.js';
import { findProblems, toSetAsideProblem } from '../core/alerts/find-problems.js';
import { GroupWatch } from '../core/alerts/long-waits.js';
import { TelemetryView } from '../core/view.js';
import { ReporterService } from '../reporter.service.js';
import { AlertExchange } from './alert-exchange.js';
import { ClusterChecksService } from './cluster-checks.service.js';
import { findMissingServices } from './find-missing-services.js';
import { StoreWatch, storeCodes } from './store-watch.js';
import { Webhook } from './webhook.js';

const checkMs = 1_000;
/** Interval between two requests to the results store, and between two searches for missing services (ms). */
const storeMs = 5_000;
/** Interval between two reads of the policies (ms). */
const policiesMs = 10_000;
/** Interval between two checks of the standbys, the servers of NATS and the consumer groups (ms). */
const slowCheckMs = 10_000;
/** Interval between two runs of the checks that `das doctor` also prints (ms). */
const examineMs = 600_000;

/** Alerts that each node publishes about itself, because only the affected node notices the problem. */
const ownCodes: readonly AlertCode[] = ['BUS_UNAVAILABLE'];
const survivalCodes: readonly AlertCode[] = ['REDUNDANCY_LOST'];
const groupCodes: readonly AlertCode[] = ['JOB_SET_ASIDE', 'HANDLER_HANGS'];
const clusterCodes = alertCodes.filter(
  (code) => ![...ownCodes, ...checkCodes, ...survivalCodes, ...groupCodes].includes(code),
);

/**
 * Finds problems and reports them as alerts. {@link Reporter} selects one node that reports the problems of the whole cluster. This node
 * publishes the start and the end of each alert, and all nodes record them. Therefore any other node can continue the reports without
 * repeating an alert.
 */
@Injectable()
export class AlertMonitorService implements OnApplicationBootstrap, OnApplicationShutdown {
  readonly #book = new AlertRegistry();
  readonly #exchange: AlertExchange;
  readonly #store: StoreWatch;
  readonly #groups = new GroupWatch();
  readonly #stops: Cancel[] = [];
  #storeAskedAt = -Infinity;
  #blocking: readonly Problem[] = [];
  #services: MissingServices | undefined;
  #isReporter = false;
  #webhook: Webhook | undefined;
  #waitMsMax = parsePolicy({}, 'alert-wait');

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(EVENT_LOG) events: EventLog,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly view: TelemetryView,
    private readonly reporter: ReporterService,
    private readonly examiner: ClusterChecksService,
  ) {
    this.#store = new StoreWatch(bus);
    this.#exchange = new AlertExchange(bus, events, {
      record: (event) => this.#book.record(event.alert, event.notified, clock.now()),
      list: () => this.read().map((alert) => this.#toEvent(alert)),
      onLoaded: () => this.restoreUnavailable(),
    });
  }

  async onApplicationBootstrap(): Promise<void> {
    this.#stops.push(
      ...(this.reporter.isWorker ? [] : await this.#exchange.start()),
      this.clock.callEvery(checkMs, () => this.#check()),
      this.clock.callEvery(slowCheckMs, () => void Promise.all([this.#examineSurvival(), this.#examineGroups()])),
      this.clock.callEvery(examineMs, () => void this.#examine()),
    );
    if (this.reporter.isWorker) return;
    this.#stops.push(this.clock.callEvery(policiesMs, () => void this.#followPolicies()));
    void this.#followPolicies();
  }

  onApplicationShutdown(): void {
    for (const stop of this.#stops) stop();
  }

  /** Returns the active alerts first, and then the newest of those that ended in the last day. */
  read(): Alert[] {
    return this.#book.read(this.clock.now());
  }

  async #followPolicies(): Promise<void> {
    try {
      const { texts } = (await this.bus.request(readPolicies, {}, { once: true })).body;
      const url = parsePolicy(texts, 'alert-webhook');
      if (url !== this.#webhook?.url) this.#webhook = url ? new Webhook(url, this.clock, this.log) : undefined;
      this.#waitMsMax = parsePolicy(texts, 'alert-wait');
    } catch (thrown) {
      // The webhook must also learn that the database or the bus is unavailable.
      this.log.debug({ err: thrown }, 'the policies cannot be read, so alerts use the last known ones');
    }
  }

  #toEvent(alert: Alert): AlertEvent {
    return {
      event: 'alert',
      job: clusterEvents,
      at: this.clock.now(),
      alert,
      notified: this.#book.getNotified(alert.id),
    };
  }

  /** Adds the nodes with an active alert to the unavailable nodes of the view. */
  restoreUnavailable(): void {
    for (const { code, node, since, text, until } of this.read())
      if (code === 'NODE_UNAVAILABLE' && node !== undefined && until === undefined)
        this.view.activity.restoreUnavailable({ node, since: toEpochMs(since), text });
  }

  #check(): void {
    const isReporter = this.reporter.isSettled();
    const text = `${this.node} is not connected to the message bus, so it gets no work`;
    this.#update(ownCodes, this.bus.connected ? [] : [{ code: 'BUS_UNAVAILABLE', node: this.node, text }]);
    if (isReporter && !this.#isReporter) this.#takeOver();
    this.#isReporter = isReporter;
    if (isReporter) this.#checkCluster();
    this.#exchange.flush();
    void this.#notify(isReporter);
  }

  /** Called when this node starts to report for the cluster. Continues the alerts of the node that reported before. */
  #takeOver(): void {
    this.#book.takeOver([...clusterCodes, ...survivalCodes, ...groupCodes], this.clock.now());
    this.#store.restart(this.read().filter(({ code, until }) => code === 'JOB_WAITS' && until === undefined));
    this.#storeAskedAt = -Infinity;
    this.#services = undefined;
    // The previous reporter may have stopped while the database was unavailable.
    for (const alert of this.read()) if (alert.until === undefined) this.#exchange.add(this.#toEvent(alert));
  }

  #checkCluster(): void {
    const now = this.clock.monotonic();
    const at = this.clock.now();
    const facts = this.view.getFacts(now);
    if (now - this.#storeAskedAt >= storeMs) {
      this.#storeAskedAt = now;
      const running = facts.nodes.flatMap(({ jobSlots = {} }) => Object.keys(jobSlots) as JobId[]);
      const hasFreeSlot = facts.nodes.some(({ slots, running, drained }) => running < slots && drained !== true);
      const { waiting } = this.view;
      const items = listReportedItems(this.view.listAttempts({}, now).nodes);
      const hasLongItem = items.some(({ ms }) => ms >= this.#waitMsMax);
      this.#blocking = hasFreeSlot ? [] : waiting.findBlockingItems(items, this.#waitMsMax, now);
      void this.#store.check([...new Set(running)], hasFreeSlot, at, (job) => waiting.isRequested(job, hasLongItem));
      void findMissingServices(this.bus).then((found) => (this.#services = found));
    }
    const codes = clusterCodes.filter((code) => !storeCodes.includes(code) || this.#store.checked.includes(code));
    const problems = findProblems({ ...facts, ...this.#store.getFacts(at, this.#waitMsMax), services: this.#services });
    this.#update(codes, [...problems, ...this.#blocking]);
  }

  /** If the store does not reply, the alerts stay as they are. DATABASE_UNAVAILABLE reports that problem. */
  async #examine(): Promise<void> {
    const facts = this.#isReporter ? await this.examiner.examineCluster().catch(() => undefined) : undefined;
    if (facts) this.#update(checkCodes, findCheckProblems(facts));
  }

  async #examineSurvival(): Promise<void> {
    const judged = this.#isReporter ? await this.examiner.examineSurvival().catch(() => undefined) : undefined;
    if (judged === undefined) return;
    const text = `the cluster does not survive the loss of another machine: ${judged.losses.join('; ')}`.slice(0, 900);
    this.#update(survivalCodes, judged.losses.length === 0 ? [] : [{ code: 'REDUNDANCY_LOST', text }]);
  }

  async #examineGroups(): Promise<void> {
    if (!this.#isReporter) return;
    const reply = await this.bus.request(countSetAsideJobs, {}, { once: true }).catch(() => undefined);
    if (reply === undefined) return;
    const { groups, busy = [] } = reply.body;
    const active = this.read().filter(({ code, until }) => code === 'HANDLER_HANGS' && until === undefined);
    const hung = this.#groups.update(busy, new Set(active.map(({ job }) => job)), this.#waitMsMax, this.clock.now());
    this.#update(groupCodes, [...groups.map(toSetAsideProblem), ...hung]);
  }

  #update(codes: readonly AlertCode[], problems: readonly Problem[]): void {
    for (const alert of this.#book.update(codes, problems, this.clock.now())) {
      if (alert.until === undefined) this.log.info({ code: alert.code }, `alert: ${alert.text}`);
      this.#exchange.add(this.#toEvent(alert));
    }
  }

  async #notify(isReporter: boolean): Promise<void> {
    const isMine = ({ code, node }: Alert): boolean => (ownCodes.includes(code) ? node === this.node : isReporter);
    const done = (await this.#webhook?.send(this.#book.listUnnotified().filter(isMine))) ?? [];
    for (const alert of done) {
      this.#book.markNotified(alert);
      this.#exchange.add(this.#toEvent(alert));
    }
    if (done.length > 0) this.#exchange.flush();
  }
}
