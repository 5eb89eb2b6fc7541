/* The rules for a start time and a tenant that no schema can express. */
import { parseTime } from '@das/kernel';
import { createFieldFault } from './errors.js';
import type { JobOptions } from './job-options.js';
import { limits } from './values/limits.js';
import { hasLimit } from './values/quotas.js';

type Start = { readonly delayMs?: number | null | undefined; readonly startAt?: string | null | undefined };

/** Checks the start time of a submission or of a change. `now` is the current Unix time (ms). @throws Fault REQUEST_INVALID. */
export function checkStart({ delayMs, startAt }: Start, now: number): void {
  if (typeof startAt !== 'string') return;
  if (typeof delayMs === 'number')
    throw createFieldFault('startAt', 'the job also has a delay', { hint: 'give either a start time or a delay' });
  if (parseTime(startAt) > now + limits.delayMsMax)
    throw createFieldFault('startAt', 'this time is more than ten years away', { hint: 'check the year' });
}

/** @throws Fault REQUEST_INVALID if the job has a limit for its tenant, but no tenant. */
export function checkTenant({ tenant, perTenant = {} }: Pick<JobOptions, 'tenant' | 'perTenant'>): void {
  if (tenant === undefined && hasLimit(perTenant))
    throw createFieldFault('tenant', 'the job has a limit for its tenant, but no tenant', {
      hint: 'name the tenant, or omit that limit',
    });
}
