/* MetricsService loads this file on demand. Other files may import only its types. */
import type { Counter } from '@opentelemetry/api';
import { PrometheusExporter, PrometheusSerializer } from '@opentelemetry/exporter-prometheus';
import { MeterProvider } from '@opentelemetry/sdk-metrics';

/** Counters of this process, with their Prometheus names. */
const counters = {
  das_jobs_submitted_total: 'Number of jobs accepted by this node.',
  das_results_bytes_total: 'Number of result bytes sent.',
  das_http_requests_total: 'Number of REST requests by method, route and status.',
  das_leader_attempts_ended_total: 'Number of attempts that ended without a commit, by cause.',
  das_leader_job_reads_total: 'Number of times that the leader read all open parts of a job, by cause.',
  das_leader_range_reads_total: 'Number of times that the leader read the open parts of a range of items, by cause.',
} as const;
export type CounterName = keyof typeof counters;

const withTimestamps = false;
const withoutTarget = true;
const withoutScope = true;
const serializer = new PrometheusSerializer(undefined, withTimestamps, undefined, withoutTarget, withoutScope);

/** The OpenTelemetry instruments of the API and the leader. Their provider is not global, because services can share a process. */
export class Instruments {
  readonly #reader = new PrometheusExporter({ preventServerStart: true });
  readonly #meter = new MeterProvider({ readers: [this.#reader] }).getMeter('das-node');

  readonly counters = Object.fromEntries(
    Object.entries(counters).map(([name, description]) => [name, this.#meter.createCounter(name, { description })]),
  ) as Record<CounterName, Counter>;

  readonly requestDuration = this.#meter.createHistogram('das_http_request_duration_seconds', {
    description: 'Duration of REST requests, including streams.',
    advice: { explicitBucketBoundaries: [0.005, 0.025, 0.1, 0.5, 2.5, 10, 60] },
  });

  constructor() {
    this.#addGauge('process_resident_memory_bytes', 'Resident memory of the process.', () => process.memoryUsage.rss());
    this.#addGauge('process_heap_bytes', 'Used JavaScript heap.', () => process.memoryUsage().heapUsed);
    this.#addGauge('process_uptime_seconds', 'Time since the process started.', () => process.uptime());
  }

  /** Returns the totals in Prometheus text format 0.0.4. It omits instruments without a measurement. */
  async format(): Promise<string> {
    const { resourceMetrics } = await this.#reader.collect();
    return serializer.serialize(resourceMetrics);
  }

  #addGauge(name: string, description: string, read: () => number): void {
    this.#meter.createObservableGauge(name, { description }).addCallback((gauge) => gauge.observe(read()));
  }
}
