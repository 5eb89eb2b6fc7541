import { LockClient, describeHolder } from '@das/store-client';
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import {
  Fault,
  type LockRequest,
  type LockReleased,
  type LockView,
  type RequestOf,
  releaseLock,
  type api,
} from '@das/contracts';
import { toIsoString, type Clock } from '@das/kernel';
import { CLOCK, BUS, NEW_ID } from '@das/platform';
import type { ServiceBus } from '@das/messaging';
import { type Caller, requireScope } from '../shared/caller.js';
import { apiLimits } from '../shared/config.js';

/** Maximum number of requests per node that wait for a lock. Further requests do not wait if the lock is in use. */
const waitsMax = 256;
/** Maximum of Retry-After in seconds. It is short, because the holder may release the lock early. */
const retryAfterMaxS = 5;

/** The fault if another client holds the lock. The client can retry after `retryAfterS`. */
export class LockHeldFault extends Fault {
  constructor(
    words: string,
    readonly retryAfterS: number,
  ) {
    super('LOCK_HELD', words, { hint: 'try again, or let the request wait for the lock: "wait": 30' });
  }
}

/** The lock API for clients of REST and NATS. */
@Injectable()
export class LocksService implements OnModuleDestroy {
  readonly #client: LockClient;
  readonly #over = new AbortController();
  #waits = 0;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(NEW_ID) private readonly createId: () => string,
  ) {
    this.#client = new LockClient(bus, clock);
  }

  /** Ends waiting requests before the connections close. Otherwise the shutdown would wait for them. */
  onModuleDestroy(): void {
    this.#over.abort();
  }

  /**
   * Acquires the lock, or waits for it. `gone` is aborted when the client disconnects. If the store grants the lock after that, this method
   * releases it immediately.
   * If the store does not reply, it is unknown whether the client has the lock. If the client sent a token, it can repeat the request with
   * the same token. Otherwise the client does not know the token of the lock, so this method releases the lock in the background.
   * @throws LockHeldFault; the store's faults.
   */
  async acquire(name: string, { ttl, token, wait }: LockRequest, user: string, gone?: AbortSignal): Promise<LockView> {
    const holder = { kind: 'client' as const, token: token ?? this.createId(), user };
    const request = { name, holder, ttlMs: toMs(ttl) };
    const stop = AbortSignal.any([this.#over.signal, ...(gone === undefined ? [] : [gone])]);
    const waitMs = this.#waits < waitsMax ? toMs(wait) : 0;
    this.#waits += 1;
    try {
      const reply = await this.#client.acquire(request, waitMs, stop).catch((error: unknown) => {
        if (token === undefined) void this.#client.releaseUncertain(request);
        throw error;
      });
      if (reply.outcome === 'acquired') return toLockView(name, holder.token, reply);
      if (reply.outcome !== 'held')
        throw new Fault('SERVICE_UNAVAILABLE', 'the node is shutting down; use another node');
      const retryAfterS = Math.min(retryAfterMaxS, Math.max(1, Math.ceil(reply.leftMs / 1_000)));
      throw new LockHeldFault(describeHolder(name, reply), retryAfterS);
    } finally {
      this.#waits -= 1;
    }
  }

  /**
   * Extends the TTL.
   * @throws Fault LOCK_LOST if the token does not hold the lock.
   */
  async renew({ name, token, ttl }: RequestOf<typeof api.renewLock>, user: string): Promise<LockView> {
    const reply = await this.#client.renew({ name, holder: { kind: 'client', token, user }, ttlMs: toMs(ttl) });
    if (reply.outcome === 'renewed') return toLockView(name, token, reply);
    throw new Fault('LOCK_LOST', `this token does not hold the lock ${name}; it was released, or its TTL expired`, {
      hint: 'acquire the lock again; a higher fence means that other clients may have held it in the meantime',
    });
  }

  /** Releases the lock. It is safe to repeat a request with a token. @throws Fault REQUEST_INVALID, SCOPE_MISSING. */
  async release({ name, token, force }: RequestOf<typeof api.releaseLock>, caller: Caller): Promise<LockReleased> {
    if (force !== (token === undefined))
      throw new Fault('REQUEST_INVALID', 'the request needs either the token of the lock or force', { field: 'token' });
    if (token === undefined) return this.#forceRelease(name, caller);
    const { outcome } = await this.#client.release({ name, holder: { kind: 'client', token, user: caller.user } });
    return { name, released: outcome === 'released' };
  }

  async #forceRelease(name: string, caller: Caller): Promise<LockReleased> {
    requireScope(caller, 'operate', 'a forced release');
    // A second try could take the lock from its next holder.
    const options = { once: true, tryMs: apiLimits.storeTimeoutMs };
    const { by } = (await this.bus.request(releaseLock, { name, holder: { kind: 'any' } }, options)).body;
    if (by !== undefined) caller.audit({ action: 'lock.force', object: name, detail: by });
    return { name, released: by !== undefined };
  }
}

const toMs = (seconds: number): number => Math.round(seconds * 1_000);

function toLockView(name: string, token: string, lock: { fence: number; expiresAt: number }): LockView {
  return { name, token, fence: lock.fence, expiresAt: toIsoString(lock.expiresAt) };
}
