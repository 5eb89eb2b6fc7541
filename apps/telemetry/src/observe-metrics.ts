import type { Meter } from '@opentelemetry/api';
import { metrics, type Sample } from './core/metrics.js';

/** Creates an instrument for each metric, except for histograms, which OpenTelemetry cannot observe. Each export calls `read` once. */
export function observeMetrics(meter: Meter, read: () => Promise<readonly Sample[]>): void {
  const instruments = new Map(
    Object.values(metrics)
      .filter(({ kind }) => kind !== 'histogram')
      .map(({ name, kind, unit, description }) => [
        name,
        kind === 'gauge'
          ? meter.createObservableGauge(name, { unit, description })
          : meter.createObservableCounter(name, { unit, description }),
      ]),
  );
  meter.addBatchObservableCallback(
    async (result) => {
      for (const { metric, value, attributes } of await read()) {
        const instrument = instruments.get(metric.name);
        if (instrument !== undefined) result.observe(instrument, value, attributes);
      }
    },
    [...instruments.values()],
  );
}
