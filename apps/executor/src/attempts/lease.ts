import { type StoreClient, StoppedError } from '@das/store-client';
import { type AttemptRef, limits, stageOutput } from '@das/contracts';
import type { PooledWorker, RunResult, RuntimeWorker } from '@das/workers';
import { type Clock, withTimeout } from '@das/kernel';
import { sleep } from '@das/platform';
import { RefusedError } from '../output/output.js';

interface LeaseContext {
  readonly store: StoreClient;
  readonly clock: Clock;
  readonly attempt: AttemptRef;
  readonly signal: AbortSignal;
  /**
   * The worker that runs the hook. This process passes the confirmations of the lease on to the worker. If the worker receives no
   * confirmation, it stops itself, even while this process is suspended.
   */
  readonly worker: Pick<PooledWorker, 'kill'> & { readonly runtime: Pick<RuntimeWorker, 'confirm'> };
}

/**
 * Interval of the check for an expired lease (ms). Another attempt can start one second after the lease has expired, when the cooldown of
 * the hook ends. So the interval must be much shorter than this second.
 */
const checkIntervalMs = 200;
/**
 * Maximum age of a confirmation that is passed on to the worker (ms). The worker counts its lease from the time when it receives the
 * confirmation. So after an old confirmation, the hook could run for longer than the lease in the store.
 */
const freshMs = 500;
/**
 * Pause between two requests for the first confirmation of the lease (ms). Without it, a slow store would receive such requests
 * continuously.
 */
const pauseMs = 200;
const nothing = new Uint8Array();

/**
 * Runs a hook, which must not run twice at the same time. The store confirms the attempt before the hook starts, and then every second.
 * If the last confirmation is older than the length of the lease, the worker is killed. The store may then have ended the attempt, and
 * another attempt of the hook may start soon.
 * The worker also stops itself if it receives no confirmations. This does not count as a crash, and the attempt is returned to the leader.
 * @throws RefusedError if the store has ended the attempt; StoppedError; Error if the store did not confirm the attempt in time.
 */
export async function runWithLease(context: LeaseContext, run: () => Promise<RunResult>): Promise<RunResult> {
  const lease = new Lease(context);
  await lease.take();
  const stop = lease.keep();
  try {
    const end = await run();
    lease.check(end);
    return end;
  } finally {
    stop();
  }
}

class Lease {
  readonly #stopped = new AbortController();
  readonly #signal: AbortSignal;
  #confirmedMs = Number.NEGATIVE_INFINITY;
  #forwardedMs = Number.NEGATIVE_INFINITY;
  #lost: Error | undefined;

  constructor(private readonly context: LeaseContext) {
    this.#signal = AbortSignal.any([context.signal, this.#stopped.signal]);
  }

  /**
   * Waits for the first confirmation that is not older than {@link freshMs}.
   * @throws Error if no such confirmation arrives within the length of the lease. Without this limit, the attempt could appear as running
   * forever, although its hook has not started.
   */
  async take(): Promise<void> {
    try {
      await withTimeout(this.context.clock, limits.hookLeaseMs, this.#waitForConfirmation(), () => {
        throw new Error('the store did not confirm the attempt fast enough to start it');
      });
    } catch (error) {
      this.#stopped.abort();
      throw error;
    }
  }

  keep(): () => void {
    const { clock } = this.context;
    const renewal = clock.callEvery(
      limits.hookConfirmMs,
      () => void this.#confirm().catch((error) => this.#lose(error)),
    );
    const check = clock.callEvery(checkIntervalMs, () => {
      if (this.#calculateAge() > limits.hookLeaseMs)
        this.#lose(new Error('the store did not confirm the attempt in time'));
    });
    return () => {
      renewal();
      check();
      this.#stopped.abort();
    };
  }

  /**
   * Checks after the run whether the lease was valid until the end of the run.
   * @throws the reason why the lease was lost; Error if the worker received no confirmation for the length of the lease and then exited.
   */
  check(end: RunResult): void {
    if (this.#lost !== undefined) throw this.#lost;
    // Compare the times here, because the timers of `keep` can be late. If this process was suspended, it may be notified of the worker's
    // exit before its own timers fire.
    const unconfirmedMs = this.context.clock.monotonic() - this.#forwardedMs;
    if (end.kind === 'gone' && unconfirmedMs >= limits.hookLeaseMs)
      throw new Error(`the worker exited after it had received no confirmation for ${Math.round(unconfirmedMs)} ms`);
  }

  async #waitForConfirmation(): Promise<void> {
    await this.#confirm();
    while (this.#calculateAge() > freshMs) {
      await sleep(this.context.clock, pauseMs, this.#signal);
      await this.#confirm();
    }
  }

  #calculateAge(): number {
    return this.context.clock.monotonic() - this.#confirmedMs;
  }

  async #confirm(): Promise<void> {
    const { clock, store, attempt } = this.context;
    // The age of a confirmation counts from the start of the request, because the store can check the attempt at any time after that.
    const requestedMs = clock.monotonic();
    const { body } = await store.askUntilReply(stageOutput, { attempt, rows: [] }, this.#signal, nothing);
    if (body.outcome !== 'staged') throw new RefusedError(body.outcome);
    this.#confirmedMs = Math.max(this.#confirmedMs, requestedMs);
    const nowMs = clock.monotonic();
    if (nowMs - requestedMs > freshMs || this.#signal.aborted) return;
    // Save the time before the worker receives this confirmation, because its lease starts then. If the worker later exits because its lease
    // has expired, `check` always measures at least the length of the lease.
    this.#forwardedMs = nowMs;
    this.context.worker.runtime.confirm();
  }

  #lose(reason: unknown): void {
    if (reason instanceof StoppedError || this.#lost !== undefined) return;
    this.#lost = reason instanceof Error ? reason : new Error(String(reason));
    this.context.worker.kill();
  }
}
