import type { NodeId } from '@das/kernel';
import { NODE_ID } from '@das/platform';
import { Module } from '@nestjs/common';
import { AlertMonitorService } from './alerts/alert-monitor.service.js';
import { ClusterChecksService } from './alerts/cluster-checks.service.js';
import { CollectorService } from './collector.service.js';
import { TelemetrySettings } from './config.js';
import { TelemetryView } from './core/view.js';
import { ReporterService } from './reporter.service.js';
import { TelemetryController } from './telemetry.controller.js';
import { TelemetryService } from './telemetry.service.js';
import { JobTracerService } from './traces/job-tracer.service.js';

@Module({
  controllers: [TelemetryController],
  providers: [
    TelemetrySettings,
    { provide: TelemetryView, useFactory: (node: NodeId) => new TelemetryView(node), inject: [NODE_ID] },
    TelemetryService,
    ReporterService,
    AlertMonitorService,
    CollectorService,
    ClusterChecksService,
    JobTracerService,
  ],
})
export class TelemetryModule {}
