import type { AlertsView } from '@das/contracts';
import { Controller, Get, Header, Res } from '@nestjs/common';
import type { Response } from 'express';
import { Cluster, type LeaderView } from './cluster.js';
import { Metrics } from '../shared/metrics.js';
import { openApiDocument } from '../openapi/openapi.js';

/** Routes for the cluster, the health and metrics of this service, and the OpenAPI document. */
@Controller()
export class ClusterController {
  /** Created by the first request, because this takes 0.1 s of CPU time. */
  #openApi: string | undefined;

  constructor(
    private readonly cluster: Cluster,
    private readonly metrics: Metrics,
  ) {}

  @Get('v1/leader')
  getLeader(): Promise<LeaderView> {
    return this.cluster.readLeader();
  }

  @Get('v1/alerts')
  listAlerts(): Promise<AlertsView> {
    return this.cluster.readAlerts();
  }

  /** Returns 200 while the process runs. Does not check dependencies. */
  @Get('health/live')
  checkLiveness(): { status: string } {
    return { status: 'live' };
  }

  /** Returns 200 if the service can accept jobs and the cluster can run them, otherwise 503 with the reasons. */
  @Get('health/ready')
  async checkReadiness(@Res() response: Response): Promise<void> {
    const reasons = await this.cluster.checkReadiness();
    response.status(reasons.length === 0 ? 200 : 503).json({ ready: reasons.length === 0, reasons });
  }

  @Get('metrics')
  @Header('Content-Type', 'text/plain; version=0.0.4; charset=utf-8')
  getMetrics(): string {
    return this.metrics.format();
  }

  @Get('openapi.json')
  @Header('Content-Type', 'application/json')
  getOpenApi(): string {
    return (this.#openApi ??= JSON.stringify(openApiDocument()));
  }
}
