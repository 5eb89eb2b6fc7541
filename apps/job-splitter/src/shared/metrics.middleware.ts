import { Inject, Injectable, type NestMiddleware } from '@nestjs/common';
import { CLOCK } from '@das/platform';
import type { Clock } from '@das/kernel';
import type { NextFunction, Request, Response } from 'express';
import { MetricsService } from './metrics.service.js';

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
      const labels = {
        method: toMethodLabel(request.method),
        route: toRouteLabel(request),
        status: response.statusCode,
      };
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
