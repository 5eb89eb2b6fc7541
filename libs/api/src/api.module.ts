import { type MiddlewareConsumer, Module, type NestModule } from '@nestjs/common';
import { APP_FILTER } from '@nestjs/core';
import { AuthMiddleware } from './auth/auth.middleware.js';
import { AuthModule } from './auth/auth.module.js';
import { ClusterModule } from './cluster/cluster.module.js';
import { JobsModule } from './jobs/jobs.module.js';
import { LocksModule } from './locks/locks.module.js';
import { ObjectsModule } from './objects/objects.module.js';
import { PageModule } from './page/page.module.js';
import { ProblemFilter } from './problem.filter.js';
import { MetricsMiddleware } from './shared/metrics.js';
import { SharedModule } from './shared/shared.module.js';

// PageModule must come first. Otherwise the route `/v1/jobs/{id}` would handle `/v1/jobs/summary`, with `summary` as the ID of a job.
const features = [PageModule, JobsModule, ObjectsModule, ClusterModule, LocksModule, AuthModule, SharedModule];

/** The API over REST and NATS. It exports its services, so that the host can add the controllers that create jobs. */
@Module({ imports: features, providers: [{ provide: APP_FILTER, useClass: ProblemFilter }], exports: features })
export class ApiModule implements NestModule {
  /** The metrics middleware comes first, so that it also counts rejected requests. */
  configure(consumer: MiddlewareConsumer): void {
    consumer.apply(MetricsMiddleware, AuthMiddleware).forRoutes('{*path}');
  }
}
