/* Only a request for the metrics loads this file, because it needs the SDK of OpenTelemetry. */
import { ValueType, type HrTime } from '@opentelemetry/api';
import { PrometheusSerializer } from '@opentelemetry/exporter-prometheus';
import { emptyResource } from '@opentelemetry/resources';
import { AggregationTemporality, DataPointType, type MetricData } from '@opentelemetry/sdk-metrics';
import { toPrometheusName, type Metric, type Sample } from './core/metrics.js';

const withTimestamps = false;
const withoutTarget = true;
const withoutScope = true;
const serializer = new PrometheusSerializer(undefined, withTimestamps, undefined, withoutTarget, withoutScope);
const noTime: HrTime = [0, 0];

/** Formats the samples in text format 0.0.4. Metrics appear in the order of their first samples in the list. */
export function toPrometheusText(samples: readonly Sample[]): string {
  if (samples.length === 0) return '';
  const metrics = [...new Set(samples.map(({ metric }) => metric))].map((metric) => toMetricData(metric, samples));
  return serializer.serialize({ resource: emptyResource(), scopeMetrics: [{ scope: { name: 'das-node' }, metrics }] });
}

const toMetricData = (metric: Metric, samples: readonly Sample[]): MetricData => ({
  descriptor: {
    name: toPrometheusName(metric),
    description: metric.description,
    unit: '',
    valueType: ValueType.DOUBLE,
  },
  aggregationTemporality: AggregationTemporality.CUMULATIVE,
  dataPointType: DataPointType.SUM,
  // A sum that can decrease becomes a gauge.
  isMonotonic: metric.kind === 'counter',
  dataPoints: samples
    .filter((sample) => sample.metric === metric)
    .map(({ attributes, value }) => ({ attributes, value, startTime: noTime, endTime: noTime })),
});
