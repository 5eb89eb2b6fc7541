import {
  type Alert,
  type JobCounter,
  type ReplyOf,
  alertCodes,
  type readJobMetrics,
  repeatCauseSchema,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type Attributes, type Metric, type Sample, metrics } from './metrics.js';

type JobMetrics = ReplyOf<typeof readJobMetrics>;
type Jobs = JobMetrics['jobs'][number];

const endStates = ['succeeded', 'failed', 'cancelled'] as const;
const callOutcomes = ['completed', 'failed', 'cancelled'] as const;
const toSample = (metric: Metric, attributes: Attributes, value: number): Sample => ({ metric, attributes, value });

/**
 * Returns the metrics of the whole cluster. They have no label `node`, because all control nodes report the same values. Without a reply
 * of the store, they are omitted, because old values would look like current ones.
 */
export function listClusterSamples(reply: JobMetrics | undefined): Sample[] {
  if (reply === undefined) return [toSample(metrics.storeUp, {}, 0)];
  const { jobs, groups, backupAgeMs } = reply;
  return [
    toSample(metrics.storeUp, {}, 1),
    ...(backupAgeMs === undefined ? [] : [toSample(metrics.backupAge, {}, backupAgeMs / 1_000)]),
    ...jobs.flatMap((one) => [...listCounts(one), ...listTimes(one), ...listCalls(one)]),
    ...groups.flatMap(({ owner, group, jobs: lag, ageMs }) => [
      toSample(metrics.groupLag, { owner, group }, lag),
      toSample(metrics.groupDelay, { owner, group }, ageMs / 1_000),
    ]),
  ];
}

/** Counters that are still 0 are included, because Prometheus sees no increase in the first value of a series. */
function listCounts({ owner, name, counters, running, waiting, longestWaitMs }: Jobs): Sample[] {
  const labels = { owner, name };
  return [
    ...endStates.map((state) => toSample(metrics.ended, { ...labels, state }, counters[state]?.total ?? 0)),
    toSample(metrics.failedItems, labels, counters.failedItems?.total ?? 0),
    ...repeatCauseSchema.options.map((cause) =>
      toSample(metrics.repeatedItems, { ...labels, cause }, counters[`${cause}Repeats`]?.total ?? 0),
    ),
    toSample(metrics.runningJobs, labels, running),
    toSample(metrics.waitingJobs, labels, waiting),
    toSample(metrics.longestWait, labels, longestWaitMs / 1_000),
  ];
}

function listTimes({ owner, name, counters, durationMs, durations }: Jobs): Sample[] {
  const labels = { owner, name };
  const listLast = (metric: Metric, counter: JobCounter, attributes: Attributes): Sample[] => {
    const lastAt = counters[counter]?.lastAt;
    return lastAt === undefined ? [] : [toSample(metric, attributes, lastAt / 1_000)];
  };
  const ends = endStates.flatMap((state) => listLast(metrics.lastEnd, state, { ...labels, state }));
  const histogram = { ...toSample(metrics.duration, labels, durationMs / 1_000), buckets: durations };
  return [...ends, ...listLast(metrics.lastFailedItem, 'failedItems', labels), ...(ends.length > 0 ? [histogram] : [])];
}

function listCalls({ owner, name, counters }: Jobs): Sample[] {
  if (callOutcomes.every((outcome) => counters[`${outcome}Calls`] === undefined)) return [];
  return [
    ...callOutcomes.map((outcome) =>
      toSample(metrics.calls, { owner, name, outcome }, counters[`${outcome}Calls`]?.total ?? 0),
    ),
    toSample(metrics.exceptions, { owner, name }, counters.thrownCalls?.total ?? 0),
  ];
}

/** Returns the number of active alerts for each code that exists. */
export function listAlertSamples(node: NodeId, alerts: readonly Alert[]): Sample[] {
  const active = alerts.filter(({ until }) => until === undefined);
  return alertCodes.map((code) =>
    toSample(metrics.alerts, { node, code }, active.filter((alert) => alert.code === code).length),
  );
}
