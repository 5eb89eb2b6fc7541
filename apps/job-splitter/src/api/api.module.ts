import { type MiddlewareConsumer, Module, type NestModule, VersioningType } from '@nestjs/common';
import { APP_FILTER, ApplicationConfig } from '@nestjs/core';
import type { Request } from 'express';
import { AuthModule } from '../auth/auth.module.js';
import { ClusterModule } from '../cluster/cluster.module.js';
import { JobsModule } from '../jobs/jobs.module.js';
import { LocksModule } from '../locks/locks.module.js';
import { ObjectsModule } from '../objects/objects.module.js';
import { listSelectors } from '../operations/request-parts.js';
import { DashboardModule } from '../dashboard/dashboard.module.js';
import { ProblemFilter } from './problem.filter.js';
import { MetricsMiddleware } from '../shared/metrics.middleware.js';
import { SharedModule } from '../shared/shared.module.js';
import { SubmissionModule } from '../submission/submission.module.js';

// The first route that matches wins. DashboardModule must come first, because `/v1/jobs/summary` and `/v1/jobs?view=row` also match routes of
// JobsModule.
const features = [
  DashboardModule,
  JobsModule,
  ObjectsModule,
  ClusterModule,
  LocksModule,
  AuthModule,
  SharedModule,
  SubmissionModule,
];

/** The API over REST and NATS. It exports its services, so that the host can offer them over gRPC too. */
@Module({ imports: features, providers: [{ provide: APP_FILTER, useClass: ProblemFilter }], exports: features })
export class ApiModule implements NestModule {
  /** A route with a selector, such as `?view=row`, is a version of the route in Nest's terms. */
  constructor(config: ApplicationConfig) {
    const extractor = (request: unknown): string[] => listSelectors((request as Request).query);
    config.enableVersioning({ type: VersioningType.CUSTOM, extractor });
  }

  /** A middleware runs before the guard, so it also counts rejected requests. */
  configure(consumer: MiddlewareConsumer): void {
    consumer.apply(MetricsMiddleware).forRoutes('{*path}');
  }
}
