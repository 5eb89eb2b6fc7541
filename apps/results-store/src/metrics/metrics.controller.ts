import { type ReplyOf, readJobMetrics } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { MetricsRepository } from './metrics.repository.js';

/** Gives the telemetry services the metrics of the whole cluster. */
@Controller()
export class MetricsController {
  constructor(private readonly metrics: MetricsRepository) {}

  @HandlesRequest(readJobMetrics)
  readJobMetrics(): Promise<ReplyOf<typeof readJobMetrics>> {
    return this.metrics.updateMetrics();
  }
}
