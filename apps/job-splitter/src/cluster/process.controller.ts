import { type MissingServices, type Outage, Fault, api, listMissingServices } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { HandlesRequest } from '@das/messaging';
import { CLOCK, CredentialFile } from '@das/platform';
import { Controller, Header, Inject, Res } from '@nestjs/common';
import type { Response } from 'express';
import { openApiDocument } from '../operations/openapi.js';
import { Serves } from '../operations/serves.js';
import { MetricsService } from '../shared/metrics.service.js';
import { ClusterService, formatOutage } from './cluster.service.js';
import { MissingServicesService } from './missing-services.service.js';

const keptMs = 1_000;

/**
 * Computes the readiness at most once per second, because callers without a token must not cause load on the database. Until the node is
 * ready for the first time, only concurrent callers share a result, so that the start is not delayed.
 */
export class ReadinessCache<Reason> {
  #reasons: Promise<Reason[]> = Promise.resolve([]);
  #validUntil = -Infinity;
  #wasReady = false;

  /** `check` returns the reasons why the node is not ready. */
  constructor(
    private readonly clock: Pick<Clock, 'monotonic'>,
    private readonly check: () => Promise<Reason[]>,
  ) {}

  read(): Promise<Reason[]> {
    if (this.clock.monotonic() < this.#validUntil) return this.#reasons;
    this.#validUntil = Infinity;
    this.#reasons = this.check()
      .then((reasons) => ((this.#wasReady ||= reasons.length === 0), reasons))
      .finally(() => (this.#validUntil = this.#wasReady ? this.clock.monotonic() + keptMs : -Infinity));
    return this.#reasons;
  }
}

/** The health and the metrics of this process, the CA, and the OpenAPI document. */
@Controller()
export class ProcessController {
  /** Created by the first request, because this takes 0.1 s of CPU time. */
  #openApi: string | undefined;
  readonly #readiness: ReadinessCache<Outage>;

  constructor(
    @Inject(CLOCK) clock: Clock,
    private readonly cluster: ClusterService,
    private readonly services: MissingServicesService,
    private readonly metrics: MetricsService,
    private readonly credential: CredentialFile,
  ) {
    this.#readiness = new ReadinessCache(clock, () => cluster.listOutages());
  }

  @Serves(api.isLive)
  checkLiveness(): { status: string } {
    return { status: 'live' };
  }

  @Serves(api.isReady)
  async checkReadiness(_: object, @Res() response: Response): Promise<void> {
    const annotations = await this.#readiness.read();
    const reasons = annotations.map(formatOutage);
    response
      .status(reasons.length === 0 ? 200 : 503)
      .json({ ready: reasons.length === 0, reasons, ...(reasons.length > 0 && { annotations }) });
  }

  @Serves(api.listMissingServices)
  async checkServices(_: object, @Res() response: Response): Promise<void> {
    const found = await this.services.read();
    response.status(found.missing.length === 0 ? 200 : 503).json(found);
  }

  @HandlesRequest(listMissingServices)
  listMissingServices(): Promise<MissingServices> {
    return this.services.read();
  }

  @Serves(api.getMetrics)
  @Header('Content-Type', 'text/plain; version=0.0.4; charset=utf-8')
  async getMetrics(): Promise<string> {
    return (await this.metrics.format()) + (await this.cluster.readMetrics());
  }

  @Serves(api.getCa)
  @Header('Content-Type', 'text/plain')
  getCa(): string {
    const { current } = this.credential;
    if (current !== undefined) return current.ca;
    throw new Fault('NOT_FOUND', 'this cluster has no authority, so it has no CA', {
      hint: 'start it with `das up --bind ADDRESS`',
    });
  }

  @Serves(api.getOpenApi)
  @Header('Content-Type', 'application/json')
  getOpenApi(): string {
    return (this.#openApi ??= JSON.stringify(openApiDocument()));
  }
}
