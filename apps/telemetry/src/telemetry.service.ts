import type { BodyOf, serviceLog } from '@das/contracts';
import {
  BUS,
  CLOCK,
  ENVIRONMENT,
  type Env,
  LOGGER,
  type Logger,
  NODE_ID,
  type Export,
  type HttpListener,
  isExported,
  loadSdk,
} from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { Cancel, NodeId, Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { TelemetrySettings } from './config.js';
import { TelemetryView } from './core/view.js';
import { listenForMetrics } from './metrics-listener.js';
import { observeMetrics } from './observe-metrics.js';
import { ReporterService } from './reporter.service.js';

/**
 * Interval at which the use of the slots is recorded (ms). The shortest step of the history lasts 2 s, so each step contains at least one
 * record.
 */
const sampleMs = 1_000;

/** Samples the {@link TelemetryView}, and exports its metrics to Prometheus and OpenTelemetry collectors. */
@Injectable()
export class TelemetryService implements OnApplicationBootstrap, OnApplicationShutdown {
  #listener: HttpListener | undefined;
  #export: Export | undefined;
  #stopSampling: Cancel = () => undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(ENVIRONMENT) private readonly env: Env,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly settings: TelemetrySettings,
    private readonly view: TelemetryView,
    private readonly reporter: ReporterService,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    this.#stopSampling = this.clock.callEvery(sampleMs, () => {
      if (this.reporter.isCollector) this.view.sample(this.clock.monotonic(), this.clock.now(), this.bus.connected);
    });
    const { DAS_METRICS_PORT: port, OTEL_METRIC_EXPORT_INTERVAL: everyMs } = this.settings;
    const listSamples = () => this.view.listSamples(this.clock.monotonic());
    if (port !== undefined) {
      this.#listener = await listenForMetrics(this.settings.DAS_METRICS_BIND, port, () => this.formatMetrics());
      this.log.info({ url: this.#listener.url }, `metrics are available at ${this.#listener.url}`);
    }
    if (!isExported(this.env, 'metrics')) return;
    const started = (await loadSdk()).exportMetrics({ node: this.node, service: 'telemetry' }, everyMs);
    observeMetrics(started.meter, listSamples);
    this.#export = started;
  }

  /** Returns the metrics of this node in the text format of Prometheus. */
  async formatMetrics(): Promise<string> {
    // Most nodes are never asked, and so never load the exporter.
    const { toPrometheusText } = await import('./prometheus.js');
    return toPrometheusText(this.view.listSamples(this.clock.monotonic()));
  }

  async onApplicationShutdown(): Promise<void> {
    this.#stopSampling();
    await this.#listener?.close();
    await this.#export?.shutdown();
  }

  /**
   * Logs a message of another service at level `info`, even if it is a warning. A warning would be published to the cluster again, received
   * here and logged again, without end.
   * Messages of this node are already in its log, so they get the level `debug`.
   */
  handleLog(line: BodyOf<typeof serviceLog>): void {
    this.view.countLogLine(line);
    const { node, service, level, message, at } = line;
    const fields = { origin: `${node}/${service}`, severity: level, at };
    if (node === this.node) this.log.debug(fields, message);
    else this.log.info(fields, message);
  }
}
