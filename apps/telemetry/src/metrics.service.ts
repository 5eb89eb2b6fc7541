import { readJobMetrics } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import {
  BUS,
  CLOCK,
  ENVIRONMENT,
  type Env,
  type Export,
  type HttpListener,
  LOGGER,
  type Logger,
  NODE_ID,
  isExported,
  loadSdk,
} from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { AlertMonitorService } from './alerts/alert-monitor.service.js';
import { TelemetrySettings } from './config.js';
import { listAlertSamples, listClusterSamples } from './core/cluster-samples.js';
import type { Sample } from './core/metrics.js';
import { TelemetryView } from './core/view.js';
import { type MetricsScope, listenForMetrics } from './metrics-listener.js';
import { observeMetrics } from './observe-metrics.js';
import { ReporterService } from './reporter.service.js';

/** Timeout for the reply of the results-store (ms). Prometheus gives up after 10 s, and would then lose the metrics of the node too. */
const storeMs = 4_000;

/** Exports the metrics to Prometheus and OpenTelemetry collectors. */
@Injectable()
export class MetricsService implements OnApplicationBootstrap, OnApplicationShutdown {
  #listener: HttpListener | undefined;
  #export: Export | undefined;
  #isStopping = false;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(ENVIRONMENT) private readonly env: Env,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly settings: TelemetrySettings,
    private readonly view: TelemetryView,
    private readonly reporter: ReporterService,
    private readonly alerts: AlertMonitorService,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    const { DAS_METRICS_BIND: host, DAS_METRICS_PORT: port, OTEL_METRIC_EXPORT_INTERVAL: everyMs } = this.settings;
    if (port !== undefined) {
      this.#listener = await listenForMetrics(host, port, (scope) => this.formatMetrics(scope));
      this.log.info({ url: this.#listener.url }, `metrics are available at ${this.#listener.url}`);
    }
    if (!isExported(this.env, 'metrics')) return;
    const started = (await loadSdk()).exportMetrics({ node: this.node, service: 'telemetry' }, everyMs);
    observeMetrics(started.meter, () => this.#listSamples('all'));
    this.#export = started;
  }

  async onApplicationShutdown(): Promise<void> {
    this.#isStopping = true;
    await this.#listener?.close();
    await this.#export?.shutdown();
  }

  /** Returns metrics in the text format of Prometheus. @throws Fault if the scope is `cluster`, and no store replies. */
  async formatMetrics(scope: MetricsScope): Promise<string> {
    // Most nodes are never asked, and so never load the exporter.
    const { toPrometheusText } = await import('./prometheus.js');
    return toPrometheusText(await this.#listSamples(scope));
  }

  async #listSamples(scope: MetricsScope): Promise<Sample[]> {
    if (scope === 'cluster') return this.#listClusterSamples();
    const own = this.view.listSamples(this.clock.monotonic());
    if (this.reporter.isWorker) return own;
    own.push(...listAlertSamples(this.node, this.alerts.read()));
    // The last export must not wait for a store that may have stopped already.
    if (scope === 'node' || this.#isStopping) return own;
    return [...own, ...(await this.#listClusterSamples().catch(() => listClusterSamples(undefined)))];
  }

  async #listClusterSamples(): Promise<Sample[]> {
    if (this.reporter.isWorker)
      throw new Error('a worker does not know the metrics of the cluster; ask a control node');
    return listClusterSamples((await this.bus.request(readJobMetrics, {}, { timeoutMs: storeMs, once: true })).body);
  }
}
