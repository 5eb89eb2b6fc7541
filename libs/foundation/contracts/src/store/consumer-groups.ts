import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { endedJobsCursorSchema } from './ended-jobs.js';
import { lockNameSchema, lockTokenSchema } from './locks.js';

/* A consumer group is a stored position in a user's stream of ended jobs, with a lease (ADR 33). */

export const consumerGroupLimits = {
  /** Time after which a lease is free unless it is renewed (ms). */
  leaseMs: 15_000,
  groupsPerUserMax: 200,
} as const;

export const consumerGroupNameSchema = lockNameSchema.describe(
  'name of a consumer group: 1 to 128 letters, digits, ".", "_", ":" or "-"',
);

/** Returns the name under which `lockReleased` announces a free lease. It has a slash, so no lock has this name. */
export const getLeaseName = (owner: string, group: string): string => `${owner}/${group}`;

export const filteredNameSchema = z.string().min(1).max(200);
const filterSchema = z.union([filteredNameSchema, z.strictObject({ method: filteredNameSchema })]).nullable();
/** The name of the jobs of a group, or the method that they call, such as `Payments.charge`. Null stands for all jobs. */
export type GroupFilter = z.infer<typeof filterSchema>;

export const isSameFilter = (one: GroupFilter, other: GroupFilter): boolean =>
  JSON.stringify(one) === JSON.stringify(other);

/** Describes the jobs that pass the filter of a group. */
export function describeGroupFilter(filter: GroupFilter): string {
  if (filter === null) return 'all jobs';
  return typeof filter === 'string'
    ? `the jobs with the name ${JSON.stringify(filter)}`
    : `the jobs of ${filter.method}`;
}

/** The fields that the public API and the store have in common. */
export const consumerGroupFields = {
  group: consumerGroupNameSchema,
  token: lockTokenSchema.describe('identifies the holder; choose a new random text each time that you want the lease'),
  filter: filterSchema
    .default(null)
    .describe(
      'the name or the method of the jobs that the group handles, or null for all; the caller applies it, and a group cannot change it',
    ),
  begin: z.enum(['now', 'oldest']).default('now').describe('the position of the group if it is new'),
  cursor: endedJobsCursorSchema
    .refine((cursor) => cursor.includes('.'), 'expected the `cursor` of a job')
    .optional()
    .describe('the `cursor` of the last job that is handled; a cursor before the position of the group has no effect'),
  release: z.boolean().default(false).describe('frees the lease instead of renewing it'),
};

export const createdGroupSchema = z.object({
  isNew: z.boolean().describe('false if the group has existed before'),
  filter: filterSchema.describe('the filter of the group; only callers with this filter get the lease'),
});

export const groupLeaseSchema = z.object({
  cursor: z.string().describe('the position of the group: `after` of the next request for ended jobs'),
  missed: z.int().describe('number of ended jobs that the retention has deleted before the group has reached them'),
  filter: filterSchema.describe('the filter of the group'),
});

const { group, token, filter, begin, cursor, release } = consumerGroupFields;
const ofGroup = z.object({ owner: z.string().max(64), group });

/** Creates a group unless it exists. @throws Fault REQUEST_INVALID if the user has too many groups. */
export const createConsumerGroup = defineOperation(
  'store.create-consumer-group',
  ofGroup.extend({ filter, begin }),
  createdGroupSchema,
);

/**
 * Grants the lease if it is free or the token has it. Otherwise, `leftMs` is the time until it expires.
 * @throws Fault NOT_FOUND; REQUEST_INVALID if the group has another filter.
 */
export const acquireGroupLease = defineOperation(
  'store.acquire-group-lease',
  ofGroup.extend({ token, filter }),
  z.object({ lease: groupLeaseSchema.optional(), leftMs: z.int() }),
);

/** Moves the position of a group forward, and renews or frees its lease. @throws Fault LOCK_LOST, CURSOR_EXPIRED. */
export const commitGroupCursor = defineOperation(
  'store.commit-group-cursor',
  ofGroup.extend({ token, cursor, release }),
  z.object({}),
);

/** Deletes a group with its list of set-aside jobs. @throws Fault LOCK_HELD while its lease has a holder. */
export const deleteConsumerGroup = defineOperation(
  'store.delete-consumer-group',
  ofGroup,
  z.object({ deleted: z.boolean() }),
);
