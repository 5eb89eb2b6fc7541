/** A metric, named `das.<area>.<name>` like in OpenTelemetry. */
export interface Metric {
  readonly name: `das.${string}.${string}`;
  readonly kind: 'gauge' | 'counter';
  /** Unit in UCUM notation. */
  readonly unit: string;
  readonly description: string;
}

const createMetric =
  (kind: Metric['kind']) =>
  (name: Metric['name'], unit: string, description: string): Metric => ({ name, kind, unit, description });
const gauge = createMetric('gauge');
const counter = createMetric('counter');

/** All metrics of this service. Except for `wanted`, each instance counts only its own node, so that sums over nodes are correct. */
export const metrics = {
  slots: gauge('das.executor.slots', '{slot}', 'Attempts that the node can run at the same time.'),
  running: gauge('das.executor.running', '{attempt}', 'Running attempts.'),
  queued: gauge('das.executor.queued', '{attempt}', 'Attempts that wait for a slot.'),
  committing: gauge('das.executor.committing', '{attempt}', 'Finished attempts that are not committed yet.'),
  held: gauge('das.executor.output.buffered', 'By', 'Output in memory that is not committed yet.'),
  spooled: gauge('das.executor.output.spooled', 'By', 'Output on disk that waits for the database.'),
  torn: gauge('das.executor.torn', '{file}', 'Damaged output files since the start of the executor.'),
  workers: gauge('das.executor.workers', '{process}', 'Running worker processes.'),
  memory: gauge('das.executor.memory', 'By', 'Memory of the executor and its workers.'),
  term: gauge('das.election.term', '1', 'Highest known term.'),
  members: gauge('das.membership.members', '{member}', 'Members that the node knows, by state.'),
  health: gauge('das.membership.health', '1', "Health score of the node's gossip; 0 is healthy."),
  notes: counter('das.membership.notes', '{note}', 'Problems of the gossip protocol, by code.'),
  wanted: gauge('das.jobs.slots.wanted', '{slot}', 'Slots that the jobs of the whole cluster use or wait for.'),
  finished: counter('das.jobs.attempts.finished', '{attempt}', 'Ended attempts, by outcome and kind of part.'),
  items: counter('das.jobs.items.done', '{item}', 'Items processed by committed attempts.'),
  busy: counter('das.jobs.attempts.busy', 's', 'Time for which attempts used a slot.'),
  log: counter('das.log.messages', '{message}', 'Warnings and errors reported by services, by level and service.'),
} satisfies Record<string, Metric>;

/** Suffixes for units in the names of Prometheus metrics. Counts have no suffix. */
const unitSuffixes: Readonly<Record<string, string>> = { s: '_seconds', By: '_bytes' };

/** Returns a name such as `das_jobs_attempts_busy_seconds_total`. The exporter of OpenTelemetry would not add the unit. */
export const toPrometheusName = ({ name, kind, unit }: Metric): string =>
  `${name.replaceAll('.', '_')}${unitSuffixes[unit] ?? ''}${kind === 'counter' ? '_total' : ''}`;

export type Attributes = Readonly<Record<string, string>>;
export interface Sample {
  readonly metric: Metric;
  readonly attributes: Attributes;
  readonly value: number;
}

/**
 * Maximum number of label sets. Normally there are far fewer, so reaching this number indicates a bug. Events with further label sets are
 * not counted.
 */
export const seriesMax = 1_000;

/** Counts events of one service, separately for each metric and each set of labels. */
export class Counters {
  readonly #series = new Map<string, { metric: Metric; attributes: Attributes; value: number }>();

  add(metric: Metric, attributes: Attributes, by: number): void {
    const key = `${metric.name} ${JSON.stringify(attributes)}`;
    const series = this.#series.get(key);
    if (series !== undefined) series.value += by;
    else if (this.#series.size < seriesMax) this.#series.set(key, { metric, attributes, value: by });
  }

  listSamples(): Sample[] {
    return [...this.#series.values()].map((series) => ({ ...series }));
  }
}
