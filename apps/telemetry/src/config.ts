import { createSettings, integerSetting, optionalIntegerSetting } from '@das/platform';
import { z } from 'zod';

/** Settings of the telemetry service. */
export const telemetryConfig = z.object({
  DAS_METRICS_PORT: optionalIntegerSetting(
    { min: 0, max: 65_535 },
    'Port for GET /metrics (Prometheus text format) on DAS_METRICS_BIND. It requires no token. 0 selects a free port. With `das up --nodes N`, the other nodes get the following ports. Default: no port.',
  ).meta({ topic: 'watch' }),
  DAS_METRICS_BIND: z.string().default('127.0.0.1').describe('Address of DAS_METRICS_PORT.').meta({ topic: 'watch' }),
  DAS_METRICS_NODES: z
    .enum(['own', 'all'])
    .default('own')
    .describe(
      'Nodes whose executors and logs the metrics cover. Use `all` only for the single telemetry service of a cluster whose services run separately.',
    )
    .meta({ topic: 'watch' }),
  OTEL_EXPORTER_OTLP_ENDPOINT: z
    .string()
    .optional()
    .describe(
      'URL of the OpenTelemetry collector that receives traces, metrics and logs (OTLP). With OTEL_EXPORTER_OTLP_PROTOCOL=grpc, it can also be host:port, which uses TLS unless OTEL_EXPORTER_OTLP_INSECURE is true. Default: no export.',
    ),
  OTEL_METRIC_EXPORT_INTERVAL: integerSetting(
    { min: 100, max: 3_600_000, default: 15_000 },
    'Interval between exports of metrics (ms).',
  ),
});
/** Injectable {@link telemetryConfig}. */
export class TelemetrySettings extends createSettings(telemetryConfig) {}
