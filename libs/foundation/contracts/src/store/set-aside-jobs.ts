import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { jobIdSchema } from '../values/ids.js';
import { consumerGroupFields } from './consumer-groups.js';

/* A consumer group sets a job aside if its handler keeps failing, so that later jobs need not wait (ADR 33). */

export const setAsideLimits = {
  /** The log of the application has the complete error. */
  errorLengthMax: 1_000,
  /** A list with the longest errors still fits into one message. */
  listedJobsMax: 100,
  /** Maximum number of groups with an alert, so that they cannot displace the other alerts. */
  alertedGroupsMax: 20,
  /** Maximum number of busy groups that are watched for a hung handler. Their list fits into one message. */
  watchedGroupsMax: 1_000,
  /** The pause before the next delivery is as long as the job has been set aside, so it doubles. These are its bounds (ms). */
  pauseMs: { first: 60_000, max: 6 * 3_600_000 },
  /** A set-aside job stays at least this long after its end (ms), so that a holiday of its operator loses nothing. */
  keptMs: 30 * 86_400_000,
} as const;

export const setAsideErrorSchema = z.string().max(setAsideLimits.errorLengthMax).describe('why the handler has failed');

const { group, token, cursor } = consumerGroupFields;
const owner = z.string().max(64);

export const setAsideListSchema = z.object({
  jobs: z
    .array(
      z.object({
        group,
        job: jobIdSchema,
        error: setAsideErrorSchema,
        setAsideAt: z.number().describe('ms since 1970'),
        isDue: z.boolean().describe('true if its pause has passed, or a user has asked to deliver the job again'),
      }),
    )
    .describe('the earliest first'),
  total: z.int().describe('number of matching jobs, including those beyond the limit'),
});

/**
 * Records that the handler of a group has failed for a job, and moves the position behind `cursor` in the same transaction.
 * @throws Fault LOCK_LOST, CURSOR_EXPIRED, JOB_NOT_FOUND.
 */
export const setJobAside = defineOperation(
  'store.set-job-aside',
  z.object({ owner, group, token, cursor, job: jobIdSchema, error: setAsideErrorSchema }),
  z.object({}),
);

/** Lists the set-aside jobs of a user. With `due`, only those that the group must deliver again now. */
export const listSetAsideJobs = defineOperation(
  'store.list-set-aside-jobs',
  z.object({
    owner,
    group: group.optional(),
    due: z.boolean(),
    limit: z.int().min(1).max(setAsideLimits.listedJobsMax),
  }),
  setAsideListSchema,
);

/** Marks one or all set-aside jobs of a group as due, and returns their number. */
export const redeliverSetAsideJobs = defineOperation(
  'store.redeliver-set-aside-jobs',
  z.object({ owner, group, job: jobIdSchema.optional() }),
  z.object({ jobs: z.int() }),
);

/** Removes a job from the set-aside jobs of a group. */
export const removeSetAsideJob = defineOperation(
  'store.remove-set-aside-job',
  z.object({ owner, group, job: jobIdSchema }),
  z.object({ removed: z.boolean() }),
);

const setAsideCountSchema = z.object({
  owner,
  group,
  jobs: z.int(),
  first: jobIdSchema.describe('the job that was set aside first'),
});
export type SetAsideCount = z.infer<typeof setAsideCountSchema>;

const busyGroupSchema = z.object({
  owner,
  group,
  job: jobIdSchema.describe('the next job that the group must handle'),
});
export type BusyGroup = z.infer<typeof busyGroupSchema>;

/**
 * Returns the groups of all users that have set jobs aside, and those whose lease has a holder that has a job to handle. If there are too
 * many, each user gets the same share.
 */
export const countSetAsideJobs = defineOperation(
  'store.count-set-aside-jobs',
  z.object({}),
  z.object({
    groups: z.array(setAsideCountSchema).max(setAsideLimits.alertedGroupsMax),
    busy: z.array(busyGroupSchema).max(setAsideLimits.watchedGroupsMax).optional(),
  }),
);
