import { type BodyOf, reporterPresence } from '@das/contracts';
import type { Cancel, Clock, NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, ENVIRONMENT, type Env, NODE_ID, isExported } from '@das/platform';
import { Inject, Injectable, type BeforeApplicationShutdown, type OnApplicationBootstrap } from '@nestjs/common';
import { Reporters } from './core/reporters.js';

const announceMs = 1_000;
/**
 * Time for which this node must be the first one (see {@link Reporter}) before it reports alerts (ms). During this time, the node that
 * reported before notices that it must stop.
 */
const settleMs = 3_000;

/**
 * Selects the node that sends alerts for the whole cluster. This is the first node: the one whose name comes first in the
 * alphabet among all nodes with a running telemetry service. The node that sends traces is selected in the same way, but only among the
 * nodes that export traces. Workers do not take part, because they receive only their own heartbeats.
 */
@Injectable()
export class ReporterService implements OnApplicationBootstrap, BeforeApplicationShutdown {
  readonly #reporters: Reporters;
  readonly #tracers: Reporters;
  readonly #exportsTraces: boolean;
  #firstSince: number | undefined;
  /** Since when this node is a collector (ms since 1970). A control node begins as one, because it knows no others yet. */
  #collectsSince: number | undefined;
  readonly #listeners: (() => void)[] = [];
  #stop: Cancel = () => undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(ENVIRONMENT) env: Env,
  ) {
    this.#reporters = new Reporters(node);
    this.#tracers = new Reporters(node);
    this.#exportsTraces = isExported(env, 'traces');
    this.#collectsSince = this.isWorker ? undefined : clock.now();
  }

  /** Whether this node receives the heartbeats, finished attempts and warnings of all nodes. */
  get isCollector(): boolean {
    return this.#collectsSince !== undefined;
  }

  /** Whether this node sends the traces of jobs, or is the next one to do so. */
  get isTracer(): boolean {
    return this.#exportsTraces && this.#tracers.mustAnnounce(this.clock.monotonic());
  }

  /** Calls `listener` every second, after this node has decided on its duties. */
  onDecision(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Returns the collectors that can reply better than this node, the best first. */
  listSeniors(): NodeId[] {
    return this.#reporters.listSeniors(this.clock.monotonic(), this.#collectsSince);
  }

  /** A worker knows only itself, so it never reports for the cluster, and exchanges no alerts. */
  get isWorker(): boolean {
    return this.bus.role === 'worker';
  }

  onApplicationBootstrap(): void {
    if (!this.isWorker) this.#stop = this.clock.callEvery(announceMs, () => this.#announce());
  }

  beforeApplicationShutdown(): void {
    this.#stop();
    this.#reporters.remove(this.node);
    this.#tracers.remove(this.node);
    if (this.bus.connected && !this.isWorker)
      this.bus.publish(reporterPresence, { node: this.node, stops: true, exportsTraces: false });
  }

  record({ node, stops, exportsTraces, collectsSince }: BodyOf<typeof reporterPresence>): void {
    if (stops) this.#reporters.remove(node);
    else if (node !== this.node) this.#reporters.record(node, this.clock.monotonic(), collectsSince);
    if (!exportsTraces) this.#tracers.remove(node);
    else if (node !== this.node) this.#tracers.record(node, this.clock.monotonic());
  }

  /**
   * Returns whether this node is the first one (see {@link Reporter}). Returns false while the bus is disconnected, because the node then
   * cannot know which other nodes are running.
   */
  isFirst(): boolean {
    return this.bus.connected && this.#reporters.isFirst(this.clock.monotonic());
  }

  /** Returns whether this node sends the traces of jobs. Returns false while the bus is disconnected. */
  sendsTraces(): boolean {
    return this.bus.connected && this.#tracers.isFirst(this.clock.monotonic());
  }

  /**
   * Returns whether this node may report alerts. It may do so after it has been the first node for `settleMs`, because the node that
   * reported before has then stopped. Call this function about once per second.
   */
  isSettled(): boolean {
    const now = this.clock.monotonic();
    this.#firstSince = this.isFirst() ? (this.#firstSince ?? now) : undefined;
    return this.#firstSince !== undefined && now - this.#firstSince >= settleMs;
  }

  #announce(): void {
    if (!this.bus.connected) return;
    const now = this.clock.monotonic();
    this.#reporters.record(this.node, now);
    const exportsTraces = this.#exportsTraces;
    if (exportsTraces) this.#tracers.record(this.node, now);
    const collectsSince = this.#reporters.mustAnnounce(now) ? (this.#collectsSince ?? this.clock.now()) : undefined;
    // The other nodes must learn at once that this node has stopped collecting, or they would keep asking it.
    const wasCollector = this.isCollector;
    this.#collectsSince = collectsSince;
    if (wasCollector || this.isCollector || this.isTracer)
      this.bus.publish(reporterPresence, { node: this.node, stops: false, exportsTraces, collectsSince });
    for (const listener of this.#listeners) listener();
  }
}
