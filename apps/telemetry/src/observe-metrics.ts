import type { Meter } from '@opentelemetry/api';
import { metrics, type Sample } from './core/metrics.js';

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
