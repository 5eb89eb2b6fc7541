import { type Demand, FairQueue } from './fair-queue.js';

export interface TenantDemand extends Demand {
  /** Names the tenant of the job among those of all owners. */
  readonly tenant?: string | undefined;
}

/** The jobs of one tenant. They divide its share in the same way as jobs divide all slots. */
class Tenant<T> {
  readonly queue = new FairQueue<T>();
  readonly demands = new Map<T, Demand>();
  running = 0;

  constructor(readonly name: string) {}
}

/** A {@link FairQueue} in which all jobs of a tenant count as one job. That job has the priority of the one that is next. */
export class TenantQueue<T extends string> {
  readonly #shares = new FairQueue<T | Tenant<T>>();
  readonly #tenants = new Map<string, Tenant<T>>();
  readonly #tenantOf = new Map<T, Tenant<T>>();

  get isEmpty(): boolean {
    return this.#shares.size === 0;
  }
  get virtualMs(): number {
    return this.#shares.virtualMs;
  }

  has(job: T): boolean {
    return (this.#tenantOf.get(job)?.queue ?? this.#shares).has(job);
  }

  peek(now: number): { readonly job: T; readonly rank: number; readonly order: number } | undefined {
    const first = this.#shares.peek(now);
    return first && { ...first, job: typeof first.job === 'string' ? first.job : first.job.queue.peek(now)!.job };
  }

  set(job: T, demand: TenantDemand, now: number): void {
    if (demand.tenant === undefined) return void this.#shares.set(job, demand, now);
    const tenant = this.#tenants.get(demand.tenant) ?? new Tenant<T>(demand.tenant);
    this.#tenants.set(tenant.name, tenant);
    this.#tenantOf.set(job, tenant);
    tenant.running += demand.running - (tenant.demands.get(job)?.running ?? 0);
    tenant.demands.set(job, demand);
    tenant.queue.set(job, demand, now);
    this.#update(tenant, demand, now);
  }

  serve(job: T): void {
    const tenant = this.#tenantOf.get(job);
    tenant?.queue.serve(job);
    this.#shares.serve(tenant ?? job);
  }

  delete(job: T, now: number): void {
    const tenant = this.#tenantOf.get(job);
    if (tenant === undefined) return this.#shares.delete(job, now);
    const demand = tenant.demands.get(job)!;
    this.#tenantOf.delete(job);
    tenant.demands.delete(job);
    tenant.running -= demand.running;
    tenant.queue.delete(job, now);
    if (tenant.demands.size > 0) return this.#update(tenant, demand, now);
    this.#tenants.delete(tenant.name);
    this.#shares.delete(tenant, now);
  }

  /** `changed` stands for the jobs of the tenant if none of them waits. */
  #update(tenant: Tenant<T>, changed: Demand, now: number): void {
    const next = tenant.queue.peek(now);
    const { priority, order } = next === undefined ? changed : tenant.demands.get(next.job)!;
    this.#shares.set(tenant, { priority, order, running: tenant.running, isWaiting: next !== undefined }, now);
  }
}
