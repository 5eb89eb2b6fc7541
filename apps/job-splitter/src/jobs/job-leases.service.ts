import { type JobSpec, type ReplyOf, getOpenInput, limits, renewJob } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Inject, Injectable } from '@nestjs/common';

/** Number of renewals within the duration of a lease. So the lease survives a few failed renewals. */
const renewalsPerLease = 4;

/** Tells the store that a client still needs a job. */
@Injectable()
export class JobLeasesService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly store: StoreClient,
  ) {}

  /** Renews the lease once. @throws Fault JOB_NOT_FOUND; the faults of the store. */
  async renew(id: string, rejected?: number): Promise<ReplyOf<typeof renewJob>> {
    return (await this.store.ask(renewJob, { job: await this.store.resolve(id), rejected })).body;
  }

  /**
   * Renews the lease now and then regularly, until the returned function is called. So an open job is not cancelled, and a job with
   * `keep: false` is not deleted. Does nothing for other jobs. The next renewal makes up for a failed one.
   */
  hold(spec: JobSpec): Cancel {
    const leaseMs = getOpenInput(spec)?.leaseMs;
    if (leaseMs === undefined && spec.options.keep !== false) return () => undefined;
    const renew = (): void => void this.renew(spec.job).catch(() => undefined);
    renew();
    return this.clock.callEvery(Math.min(leaseMs ?? Infinity, limits.unkeptJobMs) / renewalsPerLease, renew);
  }
}
