import { reserveStarts, startLimits, startToleranceMs } from '@das/contracts';
import { type Clock, type JobId, shareBatches } from '@das/kernel';
import { CLOCK, sleep } from '@das/platform';
import { StoppedError, StoreClient } from '@das/store-client';
import type { StartPermit } from '@das/workers';
import { Inject, Injectable } from '@nestjs/common';

/** Interval at which an item that waits for its start time checks whether the rate of its job has changed (ms). */
const rateCheckMs = 2_000;

interface Reservation {
  /** Start times on the monotonic clock (ms). */
  readonly times: readonly number[];
  /** If a slow rate has left times out, the request for these should be repeated then. */
  readonly retryAtMs: number;
  readonly rateRevision: number;
}

/** Reserves start times in the store, and converts them to the clock of this node. */
@Injectable()
export class StartTimes {
  /** The clock of the store minus the monotonic clock of this node (ms). */
  #offsetMs = Number.NEGATIVE_INFINITY;
  #roundTripMs = 0;

  constructor(
    private readonly store: StoreClient,
    @Inject(CLOCK) readonly clock: Clock,
  ) {}

  /** Returns the next start times. Waits while the store is unavailable. @throws StoppedError; Fault. */
  async reserve(job: JobId, count: number, signal: AbortSignal): Promise<Reservation> {
    // If the store is slow, the times must lie in the future. Otherwise they would always expire before the reply arrives.
    const leadMs = Math.min(startLimits.leadMsMax, Math.max(0, Math.ceil(this.#roundTripMs - startToleranceMs / 2)));
    let sentMs: number = this.clock.monotonic();
    const onFailed = (): void => {
      sentMs = this.clock.monotonic();
    };
    const request = { job, count, leadMs };
    const { body } = await this.store.askUntilReply(reserveStarts, request, signal, undefined, onFailed);
    const receivedMs = this.clock.monotonic();
    this.#roundTripMs = receivedMs - sentMs;
    // The store has read its clock between request and reply. An earlier estimate stays if it fits, so a late reply shifts no start.
    this.#offsetMs = Math.min(Math.max(this.#offsetMs, body.now - receivedMs), body.now - sentMs);
    const times = Array.from({ length: body.count ?? count }, (_, i) => body.firstAt + i * body.gapMs - this.#offsetMs);
    return { times, retryAtMs: body.firstAt - this.#offsetMs, rateRevision: body.rateRevision };
  }
}

/** Gives the worker of one attempt its permits to start items. Requests that arrive during a reservation share the next one. */
export class StartPermits {
  readonly #takeStart = shareBatches((calls: undefined[]) => this.#reserve(calls.length), {
    mayJoin: (calls) => calls.length < startLimits.countMax,
  });
  #check: Promise<Reservation> | undefined;

  /** `signal` is aborted when the worker no longer needs permits. */
  constructor(
    private readonly times: StartTimes,
    private readonly job: JobId,
    private readonly signal: AbortSignal,
  ) {}

  /** Resolves at the next start time of the job. @throws StoppedError; Fault if the job no longer exists. */
  async wait(): Promise<StartPermit> {
    const { atMs, isReserved, rateRevision } = await this.#takeStart(undefined);
    const { clock } = this.times;
    // The reply to a check must arrive before the start time, so the last interval has no check.
    while (atMs - clock.monotonic() > 2 * rateCheckMs && !this.signal.aborted) {
      await sleep(clock, rateCheckMs, this.signal);
      if (!this.signal.aborted && (await this.#readRateRevision()) !== rateRevision) return this.wait();
    }
    // A timer can fire slightly early.
    while (clock.monotonic() < atMs && !this.signal.aborted)
      await sleep(clock, Math.ceil(atMs - clock.monotonic()), this.signal);
    if (this.signal.aborted) throw new StoppedError();
    if (!isReserved) return this.wait();
    return { untilMs: clock.now() + atMs - clock.monotonic() + startToleranceMs };
  }

  /** Items that wait at the same time share one request. */
  async #readRateRevision(): Promise<number> {
    this.#check ??= this.times.reserve(this.job, 0, this.signal).finally(() => (this.#check = undefined));
    return (await this.#check).rateRevision;
  }

  async #reserve(count: number): Promise<Array<{ atMs: number; isReserved: boolean; rateRevision: number }>> {
    const { times, retryAtMs, rateRevision } = await this.times.reserve(this.job, count, this.signal);
    return Array.from({ length: count }, (_, i) => ({
      atMs: times[i] ?? retryAtMs,
      isReserved: i < times.length,
      rateRevision,
    }));
  }
}
