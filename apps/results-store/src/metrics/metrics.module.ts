import { Module } from '@nestjs/common';
import { MetricsController } from './metrics.controller.js';
import { MetricsRepository } from './metrics.repository.js';

/** The metrics of jobs, pools, consumer groups and backups. */
@Module({ controllers: [MetricsController], providers: [MetricsRepository], exports: [MetricsRepository] })
export class MetricsModule {}
