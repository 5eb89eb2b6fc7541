import { Injectable } from '@nestjs/common';
import type { Attributes } from '@opentelemetry/api';
import type { CounterName, Instruments } from './metrics.instruments.js';

type Measurement = (instruments: Instruments) => void;

/** Maximum number of measurements that wait for a request for the metrics. */
const batchSizeMax = 1_000;

/**
 * Records the metrics of the API and the leader with OpenTelemetry. The SDK gets the measurements in batches, and the first batch loads
 * it. So it delays neither the start of a node nor a short job.
 */
@Injectable()
export class MetricsService {
  readonly #batch: Measurement[] = [];
  #instruments: Promise<Instruments> | undefined;

  /** Increases a counter. Each combination of labels stays in memory, so a label must have few values. */
  count(name: CounterName, by = 1, labels: Attributes = {}): void {
    this.#record(({ counters }) => counters[name].add(by, labels));
  }

  /** Records the duration of a REST request. */
  recordDuration(seconds: number): void {
    this.#record(({ requestDuration }) => requestDuration.record(seconds));
  }

  /** Returns the metrics in Prometheus text format 0.0.4. Rejects if the SDK cannot be loaded. */
  async format(): Promise<string> {
    const instruments = await this.#flush();
    return instruments.format();
  }

  #record(measurement: Measurement): void {
    this.#batch.push(measurement);
    // A failure to load the SDK must not stop the node. `format` reports it.
    if (this.#batch.length >= batchSizeMax) this.#flush().catch(() => undefined);
  }

  async #flush(): Promise<Instruments> {
    const batch = this.#batch.splice(0);
    this.#instruments ??= import('./metrics.instruments.js').then((loaded) => new loaded.Instruments());
    const instruments = await this.#instruments;
    for (const measurement of batch) measurement(instruments);
    return instruments;
  }
}
