import {
  Fault,
  type MissingServices,
  type ServiceName,
  clusterStatus,
  currentTerm,
  defineHealth,
  getLeader,
  isAvailable,
  listMembers,
  serviceNames,
  serviceReplyMsMax,
} from '@das/contracts';
import { type Clock, type NodeId, succeeds, withTimeout } from '@das/kernel';
import { type ServiceBus, isUnanswered } from '@das/messaging';
import { BUS, CLOCK, NODE_ID } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { shareResult } from '../shared/shared-result.js';
import { ClusterService } from './cluster.service.js';
import { isWorking } from './node-views.js';

const once = { once: true, tryMs: serviceReplyMsMax, timeoutMs: serviceReplyMsMax };
/** Callers without a token must not cause load, so all calls within this time share one result (ms). */
const sharedMs = 1_000;
/** Maximum number of listed executors that are asked. One reply is enough. */
const executorsMax = 8;
/** The search for an executor reads the list of nodes, and must then still have time to wait for a frozen executor (ms). */
const executorSearchMsMax = serviceReplyMsMax + 3_000;
const executorHealth = defineHealth('executor');

/**
 * Finds missing services by sending them the requests that the API needs anyway (ADR 21). So a replacement of a service needs no further
 * message, and a service that has exited is noticed at once, because the broker reports a request without a subscriber.
 */
@Injectable()
export class MissingServicesService {
  /** Returns the services that do not reply. Never throws. Without the message bus, nothing is known, and the list is empty. */
  readonly read: () => Promise<MissingServices>;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly cluster: ClusterService,
  ) {
    this.read = shareResult(
      clock,
      () => sharedMs,
      async () => ({ node, missing: bus.connected ? await this.#askAll() : [] }),
    );
  }

  async #askAll(): Promise<ServiceName[]> {
    const { bus, node } = this;
    const loads = bus.request(clusterStatus, {}, once);
    const hasHeartbeat = loads.then(({ body }) => body.nodes.some(isWorking)).catch(() => false);
    const checks: Record<ServiceName, Promise<boolean> | false> = {
      membership: failsWith(bus.request(listMembers, {}, { ...once, node }), isUnanswered),
      election: failsWith(bus.request(getLeader, {}, { ...once, node }), isUnanswered),
      'job-splitter': false,
      executor: withTimeout(this.clock, executorSearchMsMax, this.#lacksExecutor(hasHeartbeat), () => false),
      // A store also stays silent while it waits for the database, which has its own report.
      'results-store': failsWith(bus.request(currentTerm, {}, { once: true }), hasNoSubscriber),
      telemetry: failsWith(loads, isUnanswered),
    };
    const results = await Promise.all(serviceNames.map(async (service) => checks[service]));
    return serviceNames.filter((_, index) => results[index]);
  }

  /**
   * No request goes to any executor, so this looks for a sign of one: in the heartbeats, on this node, and in the list of nodes. The list
   * is needed if the telemetry service is missing or has just started. Without the list, nothing is known.
   */
  async #lacksExecutor(hasHeartbeat: Promise<boolean>): Promise<boolean> {
    if (await hasHeartbeat) return false;
    const view = await this.cluster.readRecentNodes().catch(() => undefined);
    if (view === undefined) return false;
    const hosts = view.nodes.filter((one) => isAvailable(one) && one.services?.includes('executor'));
    const names = new Set([this.node, ...hosts.slice(0, executorsMax).map(({ name }) => name)]);
    const replies = [...names].map((node) => this.bus.request(executorHealth, {}, { ...once, node }));
    return !(await succeeds(Promise.any(replies)));
  }
}

const hasNoSubscriber = (thrown: unknown): boolean => thrown instanceof Fault && thrown.code === 'SERVICE_UNAVAILABLE';

/** Any other fault comes from the service itself or from the message bus, so it does not show that the service is missing. */
const failsWith = (request: Promise<unknown>, isWanted: (thrown: unknown) => boolean): Promise<boolean> =>
  request.then(() => false, isWanted);
