/* Turns the limits of a pool into the quotas of its sessions and jobs (ADR 35). */
import { createHash } from 'node:crypto';
import { type JobOptions, type Quota, nameSchema } from '@das/contracts';
import { createUuid } from '@das/platform/basics';
import type { PoolOptions, TenantLimits } from '../types.js';
import { getTag } from './records.js';

export type QuotaOptions = Pick<JobOptions, 'quotas' | 'tenant' | 'perTenant'>;

/** The quotas of one pool. */
export class PoolQuotas {
  readonly #quotas: Quota[];
  readonly #ofTenantCalls: Quota[];
  readonly #perTenant: PoolOptions['perTenant'];

  /** `identity` is the same in all replicas, and after a deployment. */
  constructor(identity: string, { name, rate, quotas, perTenant, concurrency, itemsPerSlot = 1 }: PoolOptions) {
    const key = toKey(name === undefined ? identity + describeLimits(rate, perTenant) : identity);
    // It has no limit without a rate, but an item can still pause it.
    this.#quotas = mergeQuotas([{ key, ...(rate !== undefined && { rate }) }], quotas);
    this.#perTenant = perTenant;
    // Each tenant has its own session, and a job obeys the option `concurrency` only for itself.
    this.#ofTenantCalls =
      concurrency === undefined ? [] : [{ key: `calls:${createUuid()}`, concurrency: concurrency * itemsPerSlot }];
  }

  /** Returns the options of a job that has asked for these. */
  describeJob({ quotas: own, tenant, perTenant }: QuotaOptions): QuotaOptions {
    const quotas = mergeQuotas(this.#quotas, own);
    const limits = perTenant ?? (tenant === undefined ? undefined : this.#findLimits(tenant));
    return { quotas, ...(tenant !== undefined && { tenant }), ...(limits !== undefined && { perTenant: limits }) };
  }

  /** Returns the options of the session for the calls of a tenant, or for those without one. */
  describeSession(tenant: string | undefined): QuotaOptions {
    return this.describeJob(tenant === undefined ? {} : { tenant, quotas: this.#ofTenantCalls });
  }

  /** An empty object removes the limits that an earlier deployment has set. @throws TypeError; the errors of the function. */
  #findLimits(tenant: string): TenantLimits {
    const limits = typeof this.#perTenant === 'function' ? this.#perTenant(tenant) : (this.#perTenant ?? {});
    // A promise would be sent as an empty object.
    if (getTag(limits) !== 'Object')
      throw new TypeError(
        `perTenant must be or return an object such as { rate: '5/s' }, not a value of the type ${getTag(limits)}`,
      );
    return limits;
  }
}

/** Pools without a name can have the same module and different limits, which must not replace each other. */
function describeLimits(rate: string | undefined, perTenant: PoolOptions['perTenant']): string {
  if ((rate ?? perTenant) === undefined) return '';
  const limits = JSON.stringify([rate, typeof perTenant === 'function' ? String(perTenant) : perTenant]);
  return `#${createHash('sha256').update(limits).digest('hex').slice(0, 8)}`;
}

/** A name or a path can be too long for a key, or have control characters. */
function toKey(identity: string): string {
  const key = `pool:${identity}`;
  return nameSchema.safeParse(key).success
    ? key
    : `pool:${createHash('sha256').update(JSON.stringify(identity)).digest('hex')}`;
}

/** A later entry replaces an earlier one with its key, at the same position. @throws TypeError if `later` is no list of objects. */
function mergeQuotas(earlier: Quota[], later: readonly Quota[] | undefined): Quota[] {
  if (later === undefined) return earlier;
  if (!isListOfObjects(later))
    throw new TypeError("quotas must be an array, such as [{ key: 'stripe', rate: '25/s' }]");
  const replaced = earlier.map((quota) => later.find(({ key }) => key === quota.key) ?? quota);
  return [...replaced, ...later.filter((quota) => !replaced.includes(quota))];
}

const isListOfObjects = (value: unknown): boolean =>
  Array.isArray(value) && value.every((element) => typeof element === 'object' && element !== null);
