/** A metric, named `das.<area>.<name>` like in OpenTelemetry. */
export interface Metric {
  readonly name: `das.${string}.${string}`;
  readonly kind: 'gauge' | 'counter' | 'histogram';
  /** Unit in UCUM notation. */
  readonly unit: string;
  readonly description: string;
}

const createMetric =
  (kind: Metric['kind']) =>
  (name: Metric['name'], unit: string, description: string): Metric => ({ name, kind, unit, description });
const gauge = createMetric('gauge');
const counter = createMetric('counter');

const histogram = createMetric('histogram');

/** Except for `wanted` and `alerts`, each instance counts only its own node, so that sums over nodes are correct. */
const ofNode = {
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
  alerts: gauge('das.alerts.active', '{alert}', 'Active alerts of the whole cluster, by code.'),
};

/** These come from the database (ADR 22). */
const ofCluster = {
  ended: counter('das.jobs.ended', '{job}', 'Ended jobs, by state.'),
  lastEnd: gauge('das.jobs.last_end.timestamp', 's', 'When the last job ended, by state.'),
  duration: histogram('das.jobs.duration', 's', 'Time from the submission to the end of jobs.'),
  failedItems: counter('das.jobs.items.failed', '{item}', 'Items that failed permanently.'),
  repeatedItems: counter('das.jobs.items.repeated', '{item}', 'Items with effects that may have run twice, by cause.'),
  lastFailedItem: gauge('das.jobs.items.last_failure.timestamp', 's', 'When the last item failed permanently.'),
  runningJobs: gauge('das.jobs.running', '{job}', 'Jobs with an attempt on a node.'),
  waitingJobs: gauge('das.jobs.waiting', '{job}', 'Jobs that have work, but no attempt on a node.'),
  longestWait: gauge('das.jobs.longest_wait', 's', 'Longest wait of the jobs that wait now.'),
  calls: counter('das.pools.calls', '{call}', 'Ended calls of pools, by outcome.'),
  exceptions: counter('das.pools.exceptions', '{call}', 'Completed calls of pools that threw an exception.'),
  groupLag: gauge('das.groups.lag', '{job}', 'Ended jobs that a consumer group has not handled.'),
  groupDelay: gauge('das.groups.delay', 's', 'Time since the end of the first job that a group has not handled.'),
  backupAge: gauge('das.backup.age', 's', 'Age of the last backup.'),
  storeUp: gauge('das.store.up', '1', '1 if a results-store has read these metrics, otherwise 0.'),
};

/** All metrics of this service. */
export const metrics = { ...ofNode, ...ofCluster } satisfies Record<string, Metric>;

/** Suffixes for units in the names of Prometheus metrics. Counts have no suffix. */
const unitSuffixes: Readonly<Record<string, string>> = { s: '_seconds', By: '_bytes' };

/** Returns a name such as `das_jobs_attempts_busy_seconds_total`. The exporter of OpenTelemetry would not add the unit. */
export const toPrometheusName = ({ name, kind, unit }: Metric): string =>
  `${name.replaceAll('.', '_')}${unitSuffixes[unit] ?? ''}${kind === 'counter' ? '_total' : ''}`;

export type Attributes = Readonly<Record<string, string>>;
export interface Sample {
  readonly metric: Metric;
  readonly attributes: Attributes;
  /** For a histogram, this is the sum. */
  readonly value: number;
  /** For a histogram: the number of values in each bucket of `durationBoundsMs`. */
  readonly buckets?: readonly number[];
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

  /** Deletes the counters of a node. */
  forgetNode(node: string): void {
    for (const [key, { attributes }] of this.#series) if (attributes['node'] === node) this.#series.delete(key);
  }

  listSamples(): Sample[] {
    return [...this.#series.values()].map((series) => ({ ...series }));
  }
}
