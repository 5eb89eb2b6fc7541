import { z } from 'zod';
import { defineOperation } from '../operation.js';

/* The metrics of the whole cluster. The database keeps them, so every store returns the same figures (ADR 22). */

/** Limits for the values of labels, because Prometheus keeps a series for each combination. */
export const metricLimits = {
  /** Users with their own label. */
  ownersMax: 20,
  /** Names of jobs with their own label, for each user. */
  namesPerOwnerMax: 30,
  /** Time without a job after which a user or a name gives its place to a new one (ms). A weekly job keeps its place. */
  idleMs: 8 * 86_400_000,
  groupsMax: 1_000,
} as const;

/** The label of all users or names beyond the {@link metricLimits}. No user can have this name. */
export const otherLabel = '(other)';

/** Upper bounds of the buckets for the durations of jobs (ms). */
export const durationBoundsMs: readonly number[] = [100, 1_000, 10_000, 60_000, 600_000, 3_600_000, 21_600_000];

const counterSchema = z.object({
  total: z.number().describe('never decreases'),
  lastAt: z.number().describe('time of the last increase (ms since 1970)'),
});
const describeCounter = (text: string) => counterSchema.optional().describe(`${text}; omitted if the count is 0`);

const countersSchema = z.object({
  succeeded: describeCounter('jobs that have succeeded'),
  failed: describeCounter('jobs that have failed'),
  cancelled: describeCounter('jobs that were cancelled'),
  failedItems: describeCounter('items that have failed permanently'),
  retryRepeats: describeCounter('items and calls with effects that ran again after a failure'),
  lostRepeats: describeCounter('items and calls with effects that may have run again after a loss'),
  speculationRepeats: describeCounter('items with effects that may have run again in a speculative attempt'),
  completedCalls: describeCounter('calls of pools that have returned or thrown'),
  thrownCalls: describeCounter('those completed calls that have thrown an exception'),
  failedCalls: describeCounter('calls of pools that have failed without a result'),
  cancelledCalls: describeCounter('calls of pools whose session ended before them'),
});
export type JobCounter = keyof z.infer<typeof countersSchema>;

const labels = {
  owner: z.string().max(64).describe('the user, or `(other)`'),
  name: z.string().max(200).describe('the name of the jobs, or `(other)`'),
};

const totalsSchema = z.object({
  ...labels,
  counters: countersSchema,
  durationMs: z.number().describe('sum of the times from the submission to the end of the jobs'),
  durations: z
    .array(z.number())
    .length(durationBoundsMs.length + 1)
    .describe(`number of jobs in each bucket; the bounds are ${durationBoundsMs.join(', ')} ms and infinity`),
});
export type JobTotals = z.infer<typeof totalsSchema>;

const unfinishedSchema = z.object({
  ...labels,
  running: z.int().describe('jobs with an attempt on a node'),
  waiting: z.int().describe('jobs that have work, but no attempt on a node, and are not paused'),
  longestWaitMs: z.number().describe('0 if no job waits'),
});
export type UnfinishedJobs = z.infer<typeof unfinishedSchema>;

const groupLagSchema = z.object({
  owner: z.string().max(64).describe('the user'),
  group: z.string().max(128).describe('the name of the consumer group'),
  jobs: z.number().describe('ended jobs that the group has neither handled nor skipped'),
  ageMs: z.number().describe('time since the first of these jobs ended, or 0'),
});
export type GroupLag = z.infer<typeof groupLagSchema>;

/** Returns the metrics of jobs, pools, consumer groups and backups. Its cost does not depend on the number of ended jobs. */
export const readJobMetrics = defineOperation(
  'store.job-metrics',
  z.object({}),
  z.object({
    jobs: z.array(totalsSchema.extend(unfinishedSchema.shape)).describe('one entry for each user and name'),
    groups: z.array(groupLagSchema).max(metricLimits.groupsMax),
    backupAgeMs: z.number().optional().describe('omitted before the first backup'),
  }),
);
