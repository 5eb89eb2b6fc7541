import {
  type ReplyOf,
  type RequestOf,
  acquireGroupLease,
  api,
  commitGroupCursor,
  createConsumerGroup,
  deleteConsumerGroup,
  getLeaseName,
  lockReleased,
} from '@das/contracts';
import type { Clock } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';
import { BUS, CLOCK, hashToken, sleep } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Controller, Inject } from '@nestjs/common';
import { type Call, CallParameter, Serves } from '../../operations/serves.js';

/** The consumer groups of the caller (ADR 33). The owner always comes from the token, so no request can name the group of another user. */
@Controller()
export class ConsumerGroupsController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
  ) {}

  @Serves(api.createConsumerGroup)
  async create(request: RequestOf<typeof api.createConsumerGroup>, @CallParameter() { caller }: Call) {
    return (await this.store.ask(createConsumerGroup, { ...request, owner: caller.user })).body;
  }

  /** Does not try again after its wait. It could otherwise acquire the lease for a replica that has shut down in the meantime. */
  @Serves(api.acquireGroupLease)
  async acquire(
    { waitMs, ...request }: RequestOf<typeof api.acquireGroupLease>,
    @CallParameter() { caller, signal }: Call,
  ): Promise<ReplyOf<typeof api.acquireGroupLease>> {
    const released = new AbortController();
    const key = hashToken(getLeaseName(caller.user, request.group));
    const unsubscribe = listen(this.bus, lockReleased, () => released.abort(), { key });
    try {
      const { lease, leftMs } = (await this.store.ask(acquireGroupLease, { ...request, owner: caller.user })).body;
      if (lease !== undefined) return { lease };
      await sleep(
        this.clock,
        Math.min(waitMs, leftMs),
        AbortSignal.any([released.signal, ...(signal ? [signal] : [])]),
      );
      return {};
    } finally {
      unsubscribe();
    }
  }

  @Serves(api.commitGroupCursor)
  async commit(request: RequestOf<typeof api.commitGroupCursor>, @CallParameter() { caller }: Call) {
    return (await this.store.ask(commitGroupCursor, { ...request, owner: caller.user })).body;
  }

  @Serves(api.deleteConsumerGroup)
  async delete({ group }: RequestOf<typeof api.deleteConsumerGroup>, @CallParameter() { caller }: Call) {
    return (await this.store.ask(deleteConsumerGroup, { group, owner: caller.user })).body;
  }
}
