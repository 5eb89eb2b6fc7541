import type { NodeId } from '@das/kernel';
import { NODE_ID } from '@das/platform';
import { Module } from '@nestjs/common';
import { AlertMonitorService } from './alerts/alert-monitor.service.js';
import { ClusterChecksService } from './alerts/cluster-checks.service.js';
import { FormerNodesService } from './alerts/former-nodes.service.js';
import { CollectorService } from './collector.service.js';
import { TelemetrySettings } from './config.js';
import { TelemetryView } from './core/view.js';
import { MetricsService } from './metrics.service.js';
import { ReporterService } from './reporter.service.js';
import { TelemetryController } from './telemetry.controller.js';
import { TelemetryService } from './telemetry.service.js';
import { JobTracerService } from './traces/job-tracer.service.js';

const createView = (node: NodeId, settings: TelemetrySettings): TelemetryView =>
  new TelemetryView(node, settings.DAS_METRICS_NODES === 'all');

@Module({
  controllers: [TelemetryController],
  providers: [
    TelemetrySettings,
    { provide: TelemetryView, useFactory: createView, inject: [NODE_ID, TelemetrySettings] },
    TelemetryService,
    MetricsService,
    ReporterService,
    AlertMonitorService,
    CollectorService,
    ClusterChecksService,
    FormerNodesService,
    JobTracerService,
  ],
})
export class TelemetryModule {}
