/* A quota is a limit that all jobs of one owner with the same key share, on all nodes (ADR 35). */
import { z } from 'zod';
import { count } from './ids.js';
import { limits } from './limits.js';
import { rateSchema } from './rate.js';

/** Without control characters, a text is safe in a terminal, and can be joined with another one by a tab. */
export const nameSchema = z
  .string()
  .regex(/^[^\p{Cc}\p{Cs}]{1,200}$/u, 'expected a text of 1 to 200 characters, without control characters');

export const runningItemsSchema = z.int().min(1).max(limits.concurrencyMax);

const quotaValues = {
  rate: rateSchema.optional().describe('maximum number of items that start, retries included, like 100/s'),
  concurrency: runningItemsSchema.optional().describe('maximum number of items that run at the same time'),
};

export const quotaSchema = z.strictObject({ key: nameSchema.describe('name of the quota'), ...quotaValues });
export type Quota = z.infer<typeof quotaSchema>;

export const quotasSchema = z
  .array(quotaSchema)
  .max(limits.quotasMax)
  .refine((all) => new Set(all.map(({ key }) => key)).size === all.length, 'expected each key only once');

/** A quota as the store has it. Its times count from the moment of the read. */
export const quotaStateSchema = z.object({
  key: z.string(),
  ...quotaValues,
  setAt: z.number().describe('creation of the job that has set the values (ms since 1970, database clock)'),
  nextStartInMs: z.int().describe('time until the first start that is not reserved (ms); negative if it has passed'),
  pausedMs: count('remaining time of its pause (ms)'),
});
export type QuotaState = z.infer<typeof quotaStateSchema>;

interface QuotaOptions {
  readonly tenant?: string | undefined;
  readonly perTenant?: Omit<Quota, 'key'> | undefined;
  readonly quotas?: readonly Quota[] | undefined;
}

/**
 * Returns the quotas of a job. The quota of its tenant comes first, and belongs to the first of the option `quotas`. An item can pause the
 * first one, so a quota need not have a limit.
 */
export function listQuotas({ tenant, perTenant, quotas = [] }: QuotaOptions): readonly Quota[] {
  return tenant === undefined ? quotas : [{ ...perTenant, key: `${quotas[0]?.key ?? ''}\t${tenant}` }, ...quotas];
}

export const hasLimit = ({ rate, concurrency }: Omit<Quota, 'key'>): boolean => (rate ?? concurrency) !== undefined;

/** Returns whether the job has a limit that it shares with other jobs. */
export const hasSharedLimit = ({ perTenant = {}, quotas = [] }: QuotaOptions): boolean =>
  hasLimit(perTenant) || quotas.some(hasLimit);

/** Values that a job does not set count as set at this time, so they replace none of another submission. */
export const inheritedAt = 1;

/** Returns whether a job only joins this one of its quotas: it is a resubmission, or it names a tenant without `perTenant`. */
export function joinsQuota(
  {
    options,
    retry,
  }: { readonly options: QuotaOptions; readonly retry?: { readonly setsQuotas?: boolean | undefined } | undefined },
  { key }: Quota,
): boolean {
  return (retry !== undefined && retry.setsQuotas !== true) || (options.perTenant === undefined && key.includes('\t'));
}

/** Returns the key of the line in which the job waits for the earlier jobs of its tenant. The calls of an open job have no such order. */
export function findLine(spec: { readonly options: QuotaOptions; readonly input: object }): string | undefined {
  const isOrdered = spec.options.perTenant?.concurrency === 1 && !('open' in spec.input);
  return isOrdered ? listQuotas(spec.options)[0]?.key : undefined;
}

/** Names a quota in a sentence. */
export function describeQuota(key: string): string {
  const [, tenant] = key.split('\t');
  return tenant === undefined ? `the quota ${key}` : `the quota of the tenant ${tenant}`;
}
