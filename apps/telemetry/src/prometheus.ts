/* Only a request for the metrics loads this file, because it needs the SDK of OpenTelemetry. */
import { durationBoundsMs } from '@das/contracts';
import { ValueType, type HrTime } from '@opentelemetry/api';
import { PrometheusSerializer } from '@opentelemetry/exporter-prometheus';
import { emptyResource } from '@opentelemetry/resources';
import { AggregationTemporality, DataPointType, type Histogram, type MetricData } from '@opentelemetry/sdk-metrics';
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

function toMetricData(metric: Metric, samples: readonly Sample[]): MetricData {
  const { description, kind } = metric;
  const common = {
    descriptor: { name: toPrometheusName(metric), description, unit: '', valueType: ValueType.DOUBLE },
    aggregationTemporality: AggregationTemporality.CUMULATIVE,
  };
  const toPoints = <Value>(toValue: (sample: Sample) => Value) =>
    samples
      .filter((sample) => sample.metric === metric)
      .map((sample) => ({ attributes: sample.attributes, value: toValue(sample), startTime: noTime, endTime: noTime }));
  if (kind === 'histogram')
    return { ...common, dataPointType: DataPointType.HISTOGRAM, dataPoints: toPoints(toHistogram) };
  // A sum that can decrease becomes a gauge.
  const isMonotonic = kind === 'counter';
  return { ...common, dataPointType: DataPointType.SUM, isMonotonic, dataPoints: toPoints(({ value }) => value) };
}

const toHistogram = ({ value, buckets = [] }: Sample): Histogram => ({
  sum: value,
  count: buckets.reduce((all, count) => all + count, 0),
  buckets: { boundaries: durationBoundsMs.map((ms) => ms / 1_000), counts: [...buckets] },
});
