import {
  Fault,
  type LockOwner,
  type Operation,
  type ReplyOf,
  type RequestOf,
  acquireLock,
  describePart,
  lockReleased,
  releaseLock,
  renewLock,
} from '@das/contracts';
import { type Clock, toIsoString } from '@das/kernel';
import { type ServiceBus, SharedSubscriptions, listen } from '@das/messaging';
import { hashToken, sleep } from '@das/platform/basics';
import { isTransient, increasePause, retry, retryPauseMs } from './retry.js';

/** Longest timeout of one request to the store (ms). */
const callMsMax = 5_000;
/** Shortest timeout of one request to the store (ms). It also applies if the caller does not want to wait for the lock. */
const callMsMin = 2_000;
/** Time for which failed renewals and releases are repeated (ms). After that, the lock expires with its TTL. */
const timeoutMs = 10_000;
/** Maximum number of locks that {@link LockClient.releaseUncertain} releases at the same time. Further locks expire with their TTL. */
const releasesMax = 256;

type AcquireRequest = RequestOf<typeof acquireLock>;
export type LockReply = ReplyOf<typeof acquireLock> | { readonly outcome: 'stopped' };
type HeldReply = Extract<LockReply, { outcome: 'held' }>;

/** Acquires, renews and releases locks in the store. Waits for locks that have another holder. */
export class LockClient {
  readonly #waiting = new Map<string, Set<() => void>>();
  /** A release notifies only one caller, because only one can get the lock, and many simultaneous requests would overload the store. */
  readonly #subscriptions = new SharedSubscriptions((name: string) => [
    listen(this.bus, lockReleased, () => this.#waiting.get(name)?.values().next().value?.(), { key: hashToken(name) }),
  ]);
  #releases = 0;

  constructor(
    private readonly bus: Pick<ServiceBus, 'request' | 'subscribe'>,
    private readonly clock: Clock,
  ) {}

  /**
   * Sends requests until the lock is acquired or `waitMs` have passed. Callers that wait for the same lock get it in any order. If the
   * signal is aborted while the lock is being acquired, the lock is released.
   * @throws Fault if the store is still unavailable after `waitMs`; any permanent error. The store may have granted the lock anyway.
   * Acquire the lock again, or call {@link releaseUncertain}.
   */
  async acquire(request: AcquireRequest, waitMs: number, signal: AbortSignal): Promise<LockReply> {
    const unsubscribe = waitMs > 0 ? this.#subscriptions.use(request.name) : undefined;
    return this.#repeat(request, waitMs, signal).finally(unsubscribe);
  }

  /** Sends a request after each release, and at least once per second, so a lost announcement does no harm. */
  async #repeat(request: AcquireRequest, waitMs: number, signal: AbortSignal): Promise<LockReply> {
    const until = this.clock.monotonic() + waitMs;
    const getRemainingMs = () => until - this.clock.monotonic();
    let isUncertain = false;
    for (let pauseMs: number = retryPauseMs.first; ; pauseMs = increasePause(pauseMs)) {
      if (signal.aborted) {
        if (isUncertain) await this.releaseUncertain(request);
        return { outcome: 'stopped' };
      }
      const notifyReleased = this.#listen(request.name, signal);
      try {
        const reply = await this.#ask(request, getRemainingMs(), signal);
        isUncertain = reply instanceof Fault;
        if (reply instanceof Fault) {
          if (getRemainingMs() <= 0) throw reply;
          await notifyReleased.wait(Math.min(pauseMs, getRemainingMs()));
        } else {
          if (reply.outcome !== 'held' || getRemainingMs() <= 0) return reply;
          await notifyReleased.wait(Math.min(pauseMs, Math.max(1, reply.leftMs), getRemainingMs()));
        }
      } finally {
        notifyReleased.close();
      }
    }
  }

  /** @throws Fault if the store is unavailable for {@link timeoutMs}; any permanent error. */
  renew(request: RequestOf<typeof renewLock>): Promise<ReplyOf<typeof renewLock>> {
    return this.#retry(renewLock, request);
  }

  /** @throws Fault if the store is unavailable for {@link timeoutMs}; any permanent error. The lock then expires with its TTL. */
  release(request: RequestOf<typeof releaseLock>): Promise<ReplyOf<typeof releaseLock>> {
    return this.#retry(releaseLock, request);
  }

  /**
   * Releases a lock after {@link acquire} threw, because the store may have granted it. Repeats a failed request for up to {@link
   * timeoutMs} and never throws. Do not acquire the lock again for the same holder before this call resolves, because this call could
   * release the new lock.
   */
  async releaseUncertain({ name, holder }: Pick<AcquireRequest, 'name' | 'holder'>): Promise<void> {
    if (this.#releases >= releasesMax) return;
    this.#releases += 1;
    // An error is ignored, because the lock expires with its TTL.
    await this.release({ name, holder }).catch(() => undefined);
    this.#releases -= 1;
  }

  /** Sends one request. Returns the fault, instead of throwing it, if the store is unavailable. */
  async #ask(request: AcquireRequest, leftMs: number, signal: AbortSignal): Promise<LockReply | Fault> {
    const timeoutMs = Math.min(callMsMax, Math.max(callMsMin, leftMs));
    const reply = await this.bus.request(acquireLock, request, { timeoutMs }).then(
      ({ body }) => body,
      (error: unknown) => {
        if (isTransient(error)) return error;
        throw error;
      },
    );
    if (!signal.aborted) return reply;
    const { name, holder } = request;
    // The caller was cancelled, so release the lock. If the store did not reply, it may have granted the lock anyway.
    if (reply instanceof Fault || reply.outcome === 'acquired') await this.releaseUncertain({ name, holder });
    return { outcome: 'stopped' };
  }

  #retry<Q, R>(operation: Operation<Q, R>, body: Q): Promise<R> {
    return retry(this.clock, { forMs: timeoutMs }, async () => {
      return (await this.bus.request(operation, body, { timeoutMs: callMsMax })).body;
    });
  }

  /**
   * Starts to listen for the release of the lock. Call this before the request, so that a release between the reply and `wait` is not
   * missed.
   */
  #listen(name: string, signal: AbortSignal): { wait(ms: number): Promise<void>; close(): void } {
    const released = new AbortController();
    const notify = (): void => released.abort();
    const listeners = this.#waiting.get(name) ?? new Set();
    this.#waiting.set(name, listeners.add(notify));
    const stop = AbortSignal.any([signal, released.signal]);
    const wait = (ms: number): Promise<void> => sleep(this.clock, ms, stop);
    const close = (): void => {
      listeners.delete(notify);
      if (listeners.size === 0 && this.#waiting.get(name) === listeners) this.#waiting.delete(name);
    };
    return { wait, close };
  }
}

/** Describes the holder of a lock and the time when it expires. */
export function describeHolder(name: string, { by, expiresAt, leftMs }: HeldReply): string {
  const seconds = Math.max(0.1, Math.ceil(leftMs / 100) / 10);
  return `the lock ${name} is held by ${describeOwner(by)} until ${toIsoString(expiresAt)} (${seconds} s more) unless it is released or renewed`;
}

function describeOwner(by: LockOwner): string {
  if (by.kind === 'client') return `a client of "${by.user}"`;
  return `${describePart(by.part)} of job ${by.job} of "${by.user}" on ${by.node}`;
}
