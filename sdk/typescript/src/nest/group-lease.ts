import { hasCode } from '@das/api-client';
import { api, consumerGroupLimits } from '@das/contracts';
import { type Cancel, getErrorMessage } from '@das/kernel';
import { createKey } from '../connection.js';
import { describeHandler } from './job-ended-listener.js';
import type { SourceContext } from './stream-source.js';

/** Two renewals in a row can fail before the lease expires (ms). */
const renewMs = consumerGroupLimits.leaseMs / 3;
/** Maximum time to wait for a release (ms). Without it, the lease expires. */
const releaseMs = 3_000;

/** One period in which this replica waits for the lease of a group, and then holds it. Each has its own token, which fences its requests. */
export class GroupLease {
  readonly token = createKey();
  readonly #over = new AbortController();
  /** The cursor behind the last job that is handled or skipped. */
  #passed: string | undefined;
  #saved: string | undefined;
  /** When the last successful renewal was sent. The monotonic clock stops while the machine is suspended, and the other one can be set. */
  #renewedAt = { monotonic: -Infinity, wall: -Infinity };
  #stopRenewing: Cancel = () => undefined;
  #isLost = false;

  constructor(
    private readonly context: SourceContext,
    readonly group: string,
  ) {
    context.signal.addEventListener('abort', this.#end);
  }

  /** Aborted when no further handler may start, because the lease is lost or the shutdown has begun. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /** Renews the lease until {@link release}, also during the shutdown, while the last handler finishes. */
  hold(cursor: string): void {
    this.#passed = cursor;
    this.#stopRenewing = this.context.connection.clock.callEvery(renewMs, () => {
      // The listener reports an outage. A closed client stays closed, and its timer must not keep the process alive.
      this.renew().catch((thrown: unknown) => isAbort(thrown) && this.#stopRenewing());
    });
  }

  /** Notes that a job is finished. The next renewal saves its cursor, so a skipped job costs no request. */
  pass(cursor: string): void {
    if (!this.#isLost) this.#passed = cursor;
  }

  /** Returns whether this replica still has the lease. Asks the cluster unless it has just done so. @throws ProblemError, NoClusterError. */
  async confirm(): Promise<boolean> {
    const { clock } = this.context.connection;
    const ageMs = Math.max(clock.monotonic() - this.#renewedAt.monotonic, clock.now() - this.#renewedAt.wall);
    if (ageMs > renewMs) await this.renew();
    return !this.#isLost;
  }

  /** Saves the cursor and renews the lease, unless it is lost. @throws ProblemError, NoClusterError. */
  async renew(): Promise<void> {
    if (this.#isLost) return;
    const { connection } = this.context;
    const sentAt = { monotonic: connection.clock.monotonic(), wall: connection.clock.now() };
    const request = this.#describeCommit();
    try {
      await connection.run(undefined, ({ signal }) => connection.call(api.commitGroupCursor, request, { signal }));
      this.#saved = request.cursor ?? this.#saved;
      this.#renewedAt = sentAt;
    } catch (thrown) {
      if (!hasCode(thrown, 'LOCK_LOST') && !hasCode(thrown, 'CURSOR_EXPIRED')) throw thrown;
      this.lose(thrown);
    }
  }

  /** Gives the lease up, because the cluster has refused its token or its cursor. */
  lose(reason: unknown): void {
    if (this.#isLost) return;
    this.#isLost = true;
    this.#passed = this.#saved;
    const { handler, log } = this.context;
    const next = 'the group continues at its stored position, so a job may be handled again';
    log.error(`${describeHandler(handler)} has lost its lease: ${getErrorMessage(reason)}; ${next}`);
    this.#end();
  }

  /** Saves the cursor and frees the lease. A replica that only waits does so too, because its last request may have succeeded. Never fails. */
  async release(): Promise<void> {
    const { connection, signal } = this.context;
    signal.removeEventListener('abort', this.#end);
    this.#stopRenewing();
    // A renewal that is still under way will be refused, which is no news.
    this.#isLost = true;
    const late = new AbortController();
    const ends = [connection.hold('clean-up'), connection.clock.callAfter(releaseMs, () => late.abort())];
    const request = { ...this.#describeCommit(), release: true };
    await connection.call(api.commitGroupCursor, request, { signal: late.signal }).catch(() => undefined);
    for (const end of ends) end();
  }

  #describeCommit() {
    return { group: this.group, token: this.token, cursor: this.#passed === this.#saved ? undefined : this.#passed };
  }

  readonly #end = (): void => this.#over.abort(this.context.signal.reason);
}

const isAbort = (thrown: unknown): boolean => thrown instanceof DOMException && thrown.name === 'AbortError';
