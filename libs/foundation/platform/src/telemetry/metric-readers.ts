import { OTLPMetricExporter as GrpcExporter } from '@opentelemetry/exporter-metrics-otlp-grpc';
import { OTLPMetricExporter as JsonExporter } from '@opentelemetry/exporter-metrics-otlp-http';
import { OTLPMetricExporter as ProtobufExporter } from '@opentelemetry/exporter-metrics-otlp-proto';
import {
  AggregationTemporality,
  ConsoleMetricExporter,
  InstrumentType,
  type MetricReader,
  PeriodicExportingMetricReader,
  type PushMetricExporter,
} from '@opentelemetry/sdk-metrics';
import type { Env } from '../config.js';

/** The default of OTEL_METRIC_EXPORT_TIMEOUT in the specification of OpenTelemetry (ms). */
const exportTimeoutMs = 30_000;

/**
 * With cumulative temporality, the SDK repeats the last value of a gauge that is no longer observed, for ever. A gauge has no temporality
 * in OTLP, so this choice changes nothing else.
 */
class CurrentGaugesReader extends PeriodicExportingMetricReader {
  override selectAggregationTemporality(type: InstrumentType): AggregationTemporality {
    if (type === InstrumentType.OBSERVABLE_GAUGE) return AggregationTemporality.DELTA;
    return super.selectAggregationTemporality(type);
  }
}

/** Returns a reader for each exporter that the OTEL_* variables name. `isExported` must have checked them. */
export function createMetricReaders(env: Env, intervalMs: number): MetricReader[] {
  const names = new Set((env['OTEL_METRICS_EXPORTER'] || 'otlp').split(',').map((name) => name.trim()));
  const timeoutMs = Number(env['OTEL_METRIC_EXPORT_TIMEOUT']);
  const times = {
    exportIntervalMillis: intervalMs,
    exportTimeoutMillis: Math.min(timeoutMs > 0 ? timeoutMs : exportTimeoutMs, intervalMs),
  };
  return [...names].map((name) => new CurrentGaugesReader({ exporter: createExporter(name, env), ...times }));
}

function createExporter(name: string, env: Env): PushMetricExporter {
  if (name === 'console') return new ConsoleMetricExporter();
  const protocol = env['OTEL_EXPORTER_OTLP_METRICS_PROTOCOL'] || env['OTEL_EXPORTER_OTLP_PROTOCOL'];
  if (protocol === 'grpc') return new GrpcExporter();
  return protocol === 'http/json' ? new JsonExporter() : new ProtobufExporter();
}
