import type { NodeId } from '@das/kernel';
import { NODE_ID } from '@das/platform';
import { Module } from '@nestjs/common';
import { AlertMonitor } from './alerts/alert-monitor.js';
import { Examiner } from './alerts/examiner.js';
import { Collector } from './collector.js';
import { TelemetrySettings } from './config.js';
import { TelemetryView } from './core/view.js';
import { Reporter } from './reporter.js';
import { TelemetryController } from './telemetry.controller.js';
import { TelemetryService } from './telemetry.service.js';
import { JobTracer } from './traces/job-tracer.js';

@Module({
  controllers: [TelemetryController],
  providers: [
    TelemetrySettings,
    { provide: TelemetryView, useFactory: (node: NodeId) => new TelemetryView(node), inject: [NODE_ID] },
    TelemetryService,
    Reporter,
    AlertMonitor,
    Collector,
    Examiner,
    JobTracer,
  ],
})
export class TelemetryModule {}
