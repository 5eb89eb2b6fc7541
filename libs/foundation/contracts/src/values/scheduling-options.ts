import { z } from 'zod';
import { jobDefaults } from './job-defaults.js';
import { limits } from './limits.js';
import { defineField, defineOption } from './option.js';
import { perNodePattern } from './option-units.js';
import { placementSchema } from './placement.js';
import { nameSchema, quotasSchema, runningItemsSchema } from './quotas.js';
import { rateSchema } from './rate.js';

/** A number of workers for each node: a fixed one, a share of its slots, a difference to them, or as many as a node permits. */
export const perNodeSchema = z
  .string()
  .regex(perNodePattern, 'expected a number, or a text like "4/node", "50%", "+2", "-1" or "max"');

const timeSchema = z.iso.datetime({
  offset: true,
  error:
    'expected an existing date and a time with seconds and an offset, like "2030-01-31T09:00:00+01:00" or "2030-01-31T08:00:00Z"',
});

const perTenantSchema = z
  .strictObject({
    concurrency: defineField(runningItemsSchema, {
      flag: '--set tenant-concurrency',
      unit: 'count',
      group: 'scheduling',
      help: 'number of items of the tenant that run at the same time; with 1, its jobs start in the order of their submission',
      fallback: 'no limit',
      needs: 'items',
    }),
    rate: defineField(rateSchema, {
      flag: '--set tenant-rate',
      unit: 'rate',
      group: 'scheduling',
      help: 'maximum number of items of the tenant that start',
      fallback: 'no limit',
      needs: 'items',
    }),
  })
  .describe('the quota of the tenant, which its jobs share if they have the same first entry in `quotas`, or none');

/** The options of a job that decide where and when its items run. They are a part of `jobOptionsSchema`. */
export const schedulingOptions = {
  cpus: defineOption(z.int().min(1).max(4096), {
    traits: ['changesWorker', 'ofPool'],
    flag: '--cpus',
    unit: 'count',
    group: 'scheduling',
    help: 'number of slots that each worker occupies, and the value of OMP_NUM_THREADS',
    fallback: '1',
  }),
  gpus: defineOption(z.int().min(0).max(64), {
    traits: ['changesWorker', 'ofPool'],
    flag: '--gpus',
    unit: 'count',
    group: 'scheduling',
    help: 'number of GPUs that each worker has for itself',
    fallback: '0',
  }),
  placement: defineOption(placementSchema, {
    traits: ['needsLeader', 'ofPool'],
    flag: '--label',
    unit: 'labels',
    group: 'scheduling',
    help: 'labels that a node must have (DAS_LABELS, name or id), each with its permitted values, or none for any',
    fallback: 'all nodes',
  }),
  priority: defineOption(z.int().min(1).max(1000), {
    traits: ['ofPool', 'ofPoolJob'],
    flag: '--priority',
    unit: 'count',
    group: 'scheduling',
    help: 'weight of the job when jobs share the slots',
    fallback: String(jobDefaults.priority),
  }),
  concurrency: defineOption(z.union([z.int().min(1).max(limits.concurrencyMax), perNodeSchema]), {
    traits: ['ofPoolJob'],
    flag: '--jobs',
    unit: 'jobs',
    group: 'scheduling',
    help: 'number of workers of the whole job; or of each node: with -S, or as 4/node, 50%, +2, -1 or max',
    fallback: 'one for each slot',
    needs: 'items',
  }),
  itemsPerSlot: defineOption(z.int().min(1).max(limits.itemsPerSlotMax), {
    traits: ['changesWorker', 'ofPool'],
    flag: '--items-per-slot',
    unit: 'count',
    group: 'scheduling',
    help: 'number of items that each worker runs at the same time, if they mostly wait; it multiplies --jobs',
    fallback: '1',
    needs: 'items',
  }),
  rate: defineOption(rateSchema, {
    traits: ['ofPool', 'ofPoolJob'],
    flag: '--rate',
    unit: 'rate',
    group: 'scheduling',
    help: 'maximum number of items that start in the whole job, retries included, like 100/s, 20/m or 500/h',
    fallback: 'no limit',
    needs: 'items',
  }),
  quotas: defineOption(quotasSchema, {
    traits: ['ofPool', 'ofPoolJob'],
    flag: '--set quotas',
    unit: 'quotas',
    group: 'scheduling',
    help: 'limits that all your jobs with the same key share, like "mail,rate=25/s db,concurrency=5"; the newest job sets the values',
    fallback: 'none',
    needs: 'items',
  }),
  tenant: defineOption(nameSchema, {
    traits: ['ofPoolJob'],
    flag: '--set tenant',
    unit: 'text',
    placeholder: 'name',
    group: 'scheduling',
    help: 'customer for whom the job runs; all your jobs with the same tenant count as one when jobs share the slots',
    fallback: 'none',
  }),
  perTenant: defineOption(perTenantSchema, { traits: ['ofPool', 'ofPoolJob'] }),
  delayMs: defineOption(z.int().min(0).max(limits.delayMsMax), {
    traits: ['needsLeader', 'ofPoolJob'],
    flag: '--start-in',
    unit: 'duration',
    group: 'scheduling',
    help: 'time until the job starts',
    fallback: 'at once',
  }),
  startAt: defineOption(timeSchema, {
    traits: ['needsLeader', 'ofPoolJob'],
    flag: '--start-at',
    unit: 'time',
    group: 'scheduling',
    help: 'time at which the job starts, with its offset from UTC, like 2030-01-31T09:00:00+01:00',
    fallback: 'at once',
  }),
  speculativeAttempts: defineOption(z.boolean(), {
    traits: [],
    flag: '--set speculative-attempts',
    unit: 'toggle',
    group: 'scheduling',
    help: 'start an unusually slow item once more if a slot is free; the first result counts',
    fallback: 'on for a sandbox job without --network, writable folders, --gpus and --rate; otherwise off',
    needs: 'items',
  }),
  itemsPerPart: defineOption(z.int().min(1).max(limits.itemsPerPartMax), {
    traits: [],
    flag: '--set items-per-part',
    unit: 'count',
    group: 'scheduling',
    help: 'number of items in a part',
    fallback: 'adjusted to parts of about 1 s',
    needs: 'items',
  }),
  buckets: defineOption(z.int().min(1).max(1024), {
    traits: ['changesResult'],
    flag: '--set buckets',
    unit: 'count',
    group: 'scheduling',
    help: 'number of groups of keys that reduce runs in parallel',
    fallback: 'two per slot, at most 64',
    needs: 'reduce',
  }),
};
