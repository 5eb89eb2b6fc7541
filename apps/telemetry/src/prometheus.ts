import { ValueType, type HrTime, type Meter } from '@opentelemetry/api';
import { PrometheusSerializer } from '@opentelemetry/exporter-prometheus';
import { emptyResource } from '@opentelemetry/resources';
import { AggregationTemporality, DataPointType, type MetricData } from '@opentelemetry/sdk-metrics';
import { metrics, toPrometheusName, type Metric, type Sample } from './core/metrics.js';

/** Creates an instrument for each metric. The meter calls `read` once for each export. */
export function observeMetrics(meter: Meter, read: () => readonly Sample[]): void {
  const instruments = new Map(
    Object.values(metrics).map(({ name, kind, unit, description }) => [
      name,
      kind === 'gauge'
        ? meter.createObservableGauge(name, { unit, description })
        : meter.createObservableCounter(name, { unit, description }),
    ]),
  );
  meter.addBatchObservableCallback(
    (result) => {
      for (const { metric, value, attributes } of read()) {
        const instrument = instruments.get(metric.name);
        if (instrument !== undefined) result.observe(instrument, value, attributes);
      }
    },
    [...instruments.values()],
  );
}

const [withTimestamps, withoutTarget, withoutScope] = [false, true, true];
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
