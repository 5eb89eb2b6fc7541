import { type AlertEvent, alertChanged, clusterEvents, listKnownAlerts, reporterPresence } from '@das/contracts';
import { type Cancel, type NodeId, deleteOldest } from '@das/kernel';
import type { EventLog, ServiceBus } from '@das/messaging';

/** Maximum number of alert events that the store keeps. Also the maximum number of changes that wait for the bus or the store. */
const eventsMax = 4_096;

/** The alerts of this service. */
interface KnownAlerts {
  record(event: AlertEvent): void;
  list(): AlertEvent[];
  /** Called after earlier alerts were recorded. */
  onLoaded(): void;
}

/**
 * Shares alerts between the telemetry services. This needs only the bus, because a failed database is one of the problems to report. The
 * event log gets a copy when it is available, so that alerts survive a restart of the whole cluster.
 */
export class AlertExchange {
  readonly #unpublished = new Map<string, AlertEvent>();
  readonly #unstored = new Map<string, AlertEvent>();
  /** Nodes whose alerts this service has requested, and from which it has missed no announcement since then. */
  readonly #asked = new Set<NodeId>();
  #isLoaded = false;
  #syncing: Promise<unknown> | undefined;

  constructor(
    private readonly bus: ServiceBus,
    private readonly events: EventLog,
    private readonly known: KnownAlerts,
  ) {}

  /** Starts to receive alerts. Reads the stored alerts in the background. */
  async start(): Promise<Cancel[]> {
    this.flush();
    return Promise.all([
      this.bus.subscribe(alertChanged, (event) => this.known.record(event)),
      this.bus.handle(listKnownAlerts, () => Promise.resolve({ events: this.known.list() })),
      this.bus.subscribe(reporterPresence, ({ node }, { gap }) => {
        if (node !== this.bus.node && (gap === true || !this.#asked.has(node))) void this.#ask(node);
      }),
    ]);
  }

  /** Adds a change for the next {@link flush}. It replaces an earlier change of the same alert. */
  add(event: AlertEvent): void {
    for (const changes of [this.#unpublished, this.#unstored]) {
      changes.set(event.alert.id, event);
      deleteOldest(changes, eventsMax);
    }
  }

  /** Publishes the changes, and stores them in the background. If the bus or the store is unavailable, a later call does that. */
  flush(): void {
    // A worker may not publish or store alerts.
    if (!this.bus.connected || this.bus.role === 'worker') return;
    for (const event of this.#unpublished.values()) this.bus.publish(alertChanged, event);
    this.#unpublished.clear();
    const end = (): undefined => (this.#syncing = undefined);
    this.#syncing ??= this.#syncWithStore().then(end, end);
  }

  async #syncWithStore(): Promise<void> {
    if (!this.#isLoaded) {
      const stored = await this.events.read(clusterEvents, { after: 0, limit: Infinity, kinds: ['alert'] });
      this.#load(stored.flatMap(({ event }) => (event.event === 'alert' ? [event] : [])));
      this.#isLoaded = true;
    }
    for (const [id, event] of this.#unstored) {
      await this.events.append(event);
      if (this.#unstored.get(id) === event) this.#unstored.delete(id);
    }
  }

  /** Only the first two services announce their presence. One of them is the reporter, and so knows all alerts. */
  async #ask(node: NodeId): Promise<void> {
    this.#asked.add(node);
    const reply = await this.bus.request(listKnownAlerts, {}, { node, once: true }).catch(() => undefined);
    if (reply === undefined) this.#asked.delete(node);
    else this.#load(reply.body.events.reverse());
  }

  #load(events: readonly AlertEvent[]): void {
    for (const event of events) this.known.record(event);
    this.known.onLoaded();
  }
}
