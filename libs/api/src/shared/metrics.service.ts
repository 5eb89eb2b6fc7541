import { Inject, Injectable, type NestMiddleware } from '@nestjs/common';
import { CLOCK } from '@das/platform';
import type { Clock } from '@das/kernel';
import type { NextFunction, Request, Response } from 'express';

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

/**
 * Maximum number of combinations of a counter and its labels. Further combinations are not counted. The labels are few, such as
 * the routes of the API, so a larger number indicates a bug.
 */
const seriesMax = 1_000;

const durationName = 'das_http_request_duration_seconds';
/** Upper bounds of the buckets for the duration of a request (s). */
const durationBounds = [0.005, 0.025, 0.1, 0.5, 2.5, 10, 60, Infinity];

/** The counters of this process, the durations of its requests, and gauges that are read on request. */
@Injectable()
export class MetricsService {
  readonly #series = new Map<string, number>();
  readonly #buckets = durationBounds.map((bound) => ({ bound, count: 0 }));
  #durationSum = 0;

  count(name: CounterName, by = 1, labels = ''): void {
    const key = `${name}${labels}`;
    if (!this.#series.has(key) && this.#series.size >= seriesMax) return;
    this.#series.set(key, (this.#series.get(key) ?? 0) + by);
  }

  recordDuration(seconds: number): void {
    this.#durationSum += seconds;
    for (const bucket of this.#buckets) if (seconds <= bucket.bound) bucket.count += 1;
  }

  /** Returns the metrics in Prometheus text format 0.0.4. */
  format(): string {
    const counted = Object.entries(counters).flatMap(([name, help]) => [
      `# HELP ${name} ${help}`,
      `# TYPE ${name} counter`,
      ...[...this.#series]
        .filter(([key]) => key === name || key.startsWith(`${name}{`))
        .map(([key, value]) => `${key} ${value}`),
    ]);
    return `${[...counted, ...this.#formatDurations(), ...formatGauges()].join('\n')}\n`;
  }

  #formatDurations(): string[] {
    return [
      `# HELP ${durationName} Duration of REST requests, including streams.`,
      `# TYPE ${durationName} histogram`,
      ...this.#buckets.map(
        ({ bound, count }) => `${durationName}_bucket{le="${bound === Infinity ? '+Inf' : bound}"} ${count}`,
      ),
      `${durationName}_sum ${this.#durationSum}`,
      `${durationName}_count ${this.#buckets.at(-1)!.count}`,
    ];
  }
}

function formatGauges(): string[] {
  const { rss, heapUsed } = process.memoryUsage();
  return [
    ['process_resident_memory_bytes', 'Resident memory of the process.', rss] as const,
    ['process_heap_bytes', 'Used JavaScript heap.', heapUsed] as const,
    ['process_uptime_seconds', 'Time since the process started.', process.uptime()] as const,
  ].flatMap(([name, help, value]) => [`# HELP ${name} ${help}`, `# TYPE ${name} gauge`, `${name} ${value}`]);
}

/** Counts each REST request when its response has closed. */
@Injectable()
export class MetricsMiddleware implements NestMiddleware {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly metrics: MetricsService,
  ) {}

  use(request: Request, response: Response, next: NextFunction): void {
    const began = this.clock.monotonic();
    response.once('close', () => {
      const labels = `{method="${toMethodLabel(request.method)}",route="${toRouteLabel(request)}",status="${response.statusCode}"}`;
      this.metrics.count('das_http_requests_total', 1, labels);
      this.metrics.recordDuration((this.clock.monotonic() - began) / 1_000);
    });
    next();
  }
}

const toMethodLabel = (method: string): string =>
  /^(GET|POST|DELETE|HEAD|PUT|PATCH|OPTIONS)$/.test(method) ? method : 'other';

/**
 * Returns the pattern of the route instead of the path of the request. A path can contain the ID of a job, so each job would add a new
 * label.
 */
function toRouteLabel(request: Request): string {
  const route: unknown = request.route;
  const path: unknown = typeof route === 'object' && route !== null && 'path' in route ? route.path : undefined;
  return typeof path === 'string' ? path : 'other';
}
